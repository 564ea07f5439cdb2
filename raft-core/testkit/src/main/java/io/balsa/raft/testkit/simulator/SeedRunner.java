package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Runs the seeds of a simulation. A runner with a planted bug may have its own class loader, which shares only this
 * interface and {@link RunScope}. Their signatures must therefore contain no other class of the project.
 */
@Internal
public interface SeedRunner {
  /**
   * A failed run.
   *
   * @param property the name of the violated property
   * @param report the violation in the first line, followed by details if the tested application has caused it
   * @param events the last events of the run, and the final state of all nodes
   * @param enabledFaults the kinds of faults that were enabled in the run
   * @param clients the number of clients, or a higher number if some of them use sessions
   */
  record Finding(
      long seed,
      RunScope scope,
      String property,
      String report,
      String events,
      SortedSet<String> enabledFaults,
      int clients) {
    /** Returns the report and the events. The report comes first and last, because there are many events. */
    public String story() {
      return report + "\n" + events + "\n" + report;
    }

    Finding withReport(String newReport) {
      return new Finding(seed, scope, property, newReport, events, enabledFaults, clients);
    }
  }

  /**
   * The outcome of a run.
   *
   * @param hash a hash over all events, which is the same on every JVM
   * @param reached how often the run reached each situation
   * @param switches the kinds of faults and load that the run could have enabled
   */
  record Result(
      long hash,
      long events,
      long virtualNanos,
      SortedMap<String, Long> reached,
      SortedSet<String> switches,
      Optional<Finding> failure) {}

  /**
   * How closely a run is observed. This never changes its events.
   *
   * @param hashesText whether the hash includes the text of all events, which is slow
   * @param echo receives the text of each event
   */
  record Tracing(boolean hashesText, Optional<Consumer<String>> echo) {
    public static final Tracing NONE = new Tracing(false, Optional.empty());
  }

  /** Runs a seed. Thread-safe. */
  Result run(long seed, RunScope scope, Tracing tracing);

  /** Returns the failure, or empty if the run passed. */
  default Optional<Finding> run(long seed, RunScope scope) {
    return run(seed, scope, Tracing.NONE).failure();
  }

  /**
   * Checks the names that the scope disables. Only runs reveal which names exist, so this method runs short
   * seeds from the given one, usually one or none.
   *
   * @throws IllegalArgumentException if a name is unknown
   */
  default void checkNames(long seed, RunScope scope) {
    SortedSet<String> known = new TreeSet<>();
    for (int i = 0; i < seedsForAllNames() && !known.containsAll(scope.without()); i++) {
      known.addAll(run(seed + i, RunScope.FULL.withFaults(Duration.ZERO), Tracing.NONE).switches());
    }
    for (String kind : scope.without()) {
      if (!known.contains(kind)) {
        throw new IllegalArgumentException(
            "unknown kind of fault: " + kind + "; known kinds: " + String.join(", ", known));
      }
    }
  }

  /** Returns how many seeds {@link #checkNames} must run at most to encounter the names of all kinds of faults. */
  default int seedsForAllNames() {
    return 30;
  }

  /** Returns the coverage goals: the situations that a batch of a thousand seeds must reach if no faults or clients are excluded. */
  default Set<String> reachable() {
    return Set.of();
  }

  /** Returns the failure with a better report, if an explanation can be found. */
  default Finding explain(Finding found) {
    return found;
  }
}
