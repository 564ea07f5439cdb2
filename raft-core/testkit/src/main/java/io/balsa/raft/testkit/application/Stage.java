package io.balsa.raft.testkit.application;

import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The time and the phase of a run, which all parts of the application share. */
final class Stage {
  enum Phase {
    /** Hosts, disks and the network fail. */
    FAULTS,
    /** The application starts nothing new. */
    IDLE,
    /** Only the application causes faults, so calls and elections must complete within their time limits. */
    HEALTHY_HOSTS,
    /** The application has closed its groups for good. */
    ENDED
  }

  final World world;
  final RaftConfig config;
  final SplittableRandom random;
  private Phase phase = Phase.FAULTS;
  private CompletableFuture<Void> phaseEnd = new CompletableFuture<>();

  Stage(World world, RaftConfig config) {
    this.world = world;
    this.config = config;
    this.random = world.random("application");
  }

  Phase phase() {
    return phase;
  }

  CompletableFuture<Void> phaseEnd() {
    return phaseEnd;
  }

  void enter(Phase next) {
    world.trace().note("*", "application: " + next);
    phase = next;
    phaseEnd.complete(null);
    phaseEnd = new CompletableFuture<>();
  }

  boolean isActive() {
    return phase == Phase.FAULTS || phase == Phase.HEALTHY_HOSTS;
  }

  /** Returns this number of election timeouts in nanoseconds. */
  long elections(int count) {
    return count * config.electionTimeoutNanos();
  }

  boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Repeats the action at random intervals until the current phase ends. */
  void repeat(long intervalNanosMax, Runnable action) {
    CompletableFuture<Void> end = phaseEnd;
    world.after(
        random.nextLong(intervalNanosMax),
        () -> {
          if (!end.isDone()) {
            action.run();
            repeat(intervalNanosMax, action);
          }
        });
  }

  /** Fails the run unless the condition holds. Doesn't throw, because futures and the driver catch exceptions. */
  void check(boolean condition, String property, String format, @Nullable Object... arguments) {
    if (!condition) {
      world.fail(new PropertyViolation(property, String.format(Locale.ROOT, format, arguments)));
    }
  }
}
