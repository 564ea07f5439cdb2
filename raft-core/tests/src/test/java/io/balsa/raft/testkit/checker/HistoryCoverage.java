package io.balsa.raft.testkit.checker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts the situations in generated histories, so that a test notices when the generator no longer produces one. */
final class HistoryCoverage {
  private static final String LATE =
      "an operation with unknown outcome that took effect after its :info";
  private static final String HAPPENED =
      "an operation with unknown outcome that must have taken effect";
  private static final String NEVER =
      "an operation with unknown outcome that had not taken effect at its :info";
  private static final String REFUSED = "a failed cas that decides the verdict";

  private final SequentialModel model;
  private final Map<String, Integer> counts = new TreeMap<>();

  HistoryCoverage(SequentialModel model) {
    this.model = model;
    List.of("valid", "invalid", LATE, HAPPENED, NEVER).forEach(kind -> counts.put(kind, 0));
    if (model == SequentialModel.STRICT_CAS_REGISTER) {
      counts.put(REFUSED, 0);
    }
  }

  void count(List<Event> history, boolean explained) {
    add(explained ? "valid" : "invalid");
    for (int i = 0; i < history.size(); i++) {
      Event event = history.get(i);
      if (explained && event.type() == Event.Type.INFO) {
        countInfo(history, i);
      }
      if (!explained
          && event.f().equals("cas-fail")
          && event.type() == Event.Type.OK
          && BruteForce.explains(model, without(history, i))) {
        add(REFUSED);
      }
    }
  }

  /** Classifies an {@code :info} completion of a valid history. */
  private void countInfo(List<Event> history, int at) {
    if (!answerAddsNothing(history.get(at))) {
      return;
    }
    boolean byThen = BruteForce.explains(model, answered(history, at));
    if (!BruteForce.explains(model, without(history, at))) {
      add(byThen ? HAPPENED : LATE);
    } else if (!byThen) {
      add(NEVER);
    }
  }

  /** Returns whether an {@code :ok} of this operation adds no information to its call. */
  private static boolean answerAddsNothing(Event event) {
    return switch (event.f()) {
      case "read", "get" -> false;
      case "txn" ->
          event.value() instanceof List<?> micros
              && micros.stream()
                  .allMatch(micro -> ":write".equals(SequentialModel.list(micro).get(0)));
      default -> true;
    };
  }

  /** Asserts that there were enough valid and invalid histories, and enough of each special situation. */
  void assertPresent(int ofEachVerdict, int special) {
    counts.forEach((kind, count) ->
        assertThat(count)
            .as("%s: %s, of %s", model, kind, counts)
            .isGreaterThanOrEqualTo(kind.endsWith("valid") ? ofEachVerdict : special));
  }

  private void add(String kind) {
    counts.merge(kind, 1, Integer::sum);
  }

  /** Returns the history with {@code :ok} instead of the completion at an index. */
  private static List<Event> answered(List<Event> history, int at) {
    List<Event> changed = new ArrayList<>(history);
    Event event = history.get(at);
    changed.set(at, Event.ok(event.process(), event.f(), event.value()));
    return changed;
  }

  /** Returns the history without the operation whose completion is at an index. */
  private static List<Event> without(List<Event> history, int completion) {
    List<Event> left = new ArrayList<>(history);
    left.remove(completion);
    for (int i = completion - 1; i >= 0; i--) {
      if (left.get(i).process() == history.get(completion).process()) {
        left.remove(i);
        return left;
      }
    }
    throw new AssertionError("completion without a call");
  }
}
