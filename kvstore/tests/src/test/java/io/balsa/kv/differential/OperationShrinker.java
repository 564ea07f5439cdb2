package io.balsa.kv.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reduces a run to a short sequence of operations that still shows a difference. Not thread-safe. */
final class OperationShrinker {
  private static final int ATTEMPTS_MAX = 150;
  private static final int SUFFIX_MAX = 512;

  private final ServerPair pair;
  private int attempts;
  private Difference lastDifference;

  private OperationShrinker(ServerPair pair, Difference first) {
    this.pair = pair;
    this.lastDifference = first;
  }

  /**
   * Tries increasingly long suffixes of the run until one shows a difference, then removes unneeded operations.
   *
   * @param run the operations up to the difference
   */
  static String report(ServerPair pair, List<Operation> run, Difference first) {
    OperationShrinker shrink = new OperationShrinker(pair, first);
    pair.useLongTimeout(false);
    Optional<List<Operation>> shortest = shrink.suffix(run).map(shrink::minimize);
    pair.useLongTimeout(true);
    if (shortest.isEmpty()) {
      return first
          + "\nNot reproducible on an empty store with the last "
          + SUFFIX_MAX
          + " operations.";
    }
    StringBuilder text = new StringBuilder();
    text.append(first)
        .append("\nReproducible on an empty store with ")
        .append(shortest.get().size());
    text.append(" operations:\n");
    shortest.get().forEach(operation -> text.append("    ").append(operation).append('\n'));
    return text.append(shrink.lastDifference).toString();
  }

  private Optional<List<Operation>> suffix(List<Operation> run) {
    for (int length = 1; length <= SUFFIX_MAX; length *= 2) {
      List<Operation> suffix = run.subList(Math.max(0, run.size() - length), run.size());
      if (differs(suffix)) {
        return Optional.of(suffix);
      }
    }
    return Optional.empty();
  }

  private List<Operation> minimize(List<Operation> run) {
    List<Operation> remaining = new ArrayList<>(run);
    for (int size = remaining.size() / 2; size >= 1; size /= 2) {
      for (int from = remaining.size() - size; from >= 0; from -= size) {
        List<Operation> candidate = new ArrayList<>(remaining);
        candidate.subList(from, from + size).clear();
        if (!candidate.isEmpty() && differs(candidate)) {
          remaining = candidate;
        }
      }
    }
    return remaining;
  }

  private boolean differs(List<Operation> operations) {
    if (attempts++ >= ATTEMPTS_MAX) {
      return false;
    }
    pair.reset();
    Optional<Difference> difference = pair.run(operations);
    difference.ifPresent(d -> lastDifference = d);
    return difference.isPresent();
  }
}
