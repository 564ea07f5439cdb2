package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.MayGrow;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Limits the duration, faults and clients of a run. The same seed with the same limits always produces the same run.
 * Tighter limits produce a different, simpler run. {@link Shrinker} uses such limits to simplify failures.
 *
 * @param faults the virtual duration of the fault phase
 * @param without the kinds of faults that are disabled even if the seed enables them. {@link SeedRunner#checkNames}
 *     validates them
 * @param clientsMax the maximum number of clients with sessions, and of those without
 * @param majorityStarts whether a majority of the initial voters can start the group in every run, instead of in half of
 *     the runs
 */
@MayGrow
public record RunScope(
    Duration faults, SortedSet<String> without, int clientsMax, boolean majorityStarts) {
  /** The scope with a fault phase of 30 seconds and without any other limit. */
  public static final RunScope FULL =
      new RunScope(Duration.ofSeconds(30), Collections.emptySortedSet(), Integer.MAX_VALUE, false);

  public RunScope {
    if (faults.isNegative() || clientsMax < 1) {
      throw new IllegalArgumentException(
          "the duration of faults must not be negative, and there must be at least one client");
    }
    without = Collections.unmodifiableSortedSet(new TreeSet<>(without));
  }

  /** Returns the names of the kinds of faults of the library's simulator. */
  public static SortedSet<String> switches() {
    return SwarmConfig.switches();
  }

  public RunScope withFaults(Duration duration) {
    return new RunScope(duration, without, clientsMax, majorityStarts);
  }

  /** Returns a copy that also disables these kinds of faults. */
  public RunScope without(Collection<String> kinds) {
    SortedSet<String> all = new TreeSet<>(without);
    all.addAll(kinds);
    return new RunScope(faults, all, clientsMax, majorityStarts);
  }

  /** Returns the settings that differ from {@link #FULL}, sorted by the names of their command-line options. */
  public SortedMap<String, String> settings() {
    SortedMap<String, String> settings = new TreeMap<>();
    if (!faults.equals(FULL.faults)) {
      settings.put("seconds", String.valueOf(faults.toSeconds()));
    }
    if (!without.isEmpty()) {
      settings.put("without", String.join(",", without));
    }
    if (clientsMax != FULL.clientsMax) {
      settings.put("clients", String.valueOf(clientsMax));
    }
    if (majorityStarts) {
      settings.put("majority-start", "true");
    }
    return settings;
  }

  public RunScope withClientsMax(int clients) {
    return new RunScope(faults, without, clients, majorityStarts);
  }

  /** Returns a copy in which a majority of the initial voters can start the group in every run. */
  public RunScope withMajorityStarts() {
    return new RunScope(faults, without, clientsMax, true);
  }
}
