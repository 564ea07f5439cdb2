package io.balsa.raft.testkit.fleet;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A sequence of commands, which is the state of a {@link ChainMachine}. Immutable. */
final class Chain {
  static final Chain EMPTY = new Chain(null, new Command(0, "", 0, 0), 0, 0);

  final Command last;
  final long hash;
  final int length;

  /** The highest version among the commands. */
  final int version;

  private final @Nullable Chain parent;

  private Chain(@Nullable Chain parent, Command last, long hash, int length) {
    this.parent = parent;
    this.last = last;
    this.hash = hash;
    this.length = length;
    this.version = Math.max(last.version(), parent == null ? 0 : parent.version);
  }

  Chain then(Command command) {
    return new Chain(
        this, command, new SplittableRandom(hash + command.number()).nextLong(), length + 1);
  }

  boolean startsWith(Chain prefix) {
    return anyPrefix(chain -> chain.hash == prefix.hash);
  }

  /** Returns the prefixes that are longer than another chain, the shortest first. */
  List<Chain> stepsAfter(Chain start) {
    List<Chain> steps = new ArrayList<>();
    for (Chain step = this; step != null && step.length > start.length; step = step.parent) {
      steps.add(0, step);
    }
    return steps;
  }

  boolean contains(Command command) {
    return anyPrefix(chain -> chain.last.number() == command.number());
  }

  boolean anyPrefix(Predicate<Chain> condition) {
    Chain chain = this;
    while (chain != null && !condition.test(chain)) {
      chain = chain.parent;
    }
    return chain != null;
  }

  Chain orLonger(Chain other) {
    return other.length > length ? other : this;
  }

  @Override
  public String toString() {
    return length + " commands up to " + last;
  }
}
