package io.balsa.raft.server.host;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Records why replicas of a host are closed. The host doesn't try to open a replica while it has a failure here. Thread-safe. */
final class ReplicaFailures {
  private static final int MEMORY_PAUSE_SECONDS_MIN = 10;
  private static final int MEMORY_PAUSE_SECONDS_MAX = 600;

  private record Failure(String reason, boolean isDamage) {}

  private final RaftRuntime.Lane timers;
  private final Map<Long, Failure> byGroup = new ConcurrentSkipListMap<>();

  /** For each group that has run out of memory, the last pause before its replica is opened again, in seconds. */
  private final Map<Long, Integer> memoryPauses = new ConcurrentHashMap<>();

  ReplicaFailures(RaftRuntime.Lane timers) {
    this.timers = timers;
  }

  /** Records a failure that stays until it is {@linkplain #clear cleared}. */
  void addLasting(long group, String reason) {
    byGroup.put(group, new Failure(reason, false));
  }

  /** Like {@link #addLasting}, for damaged files. {@link ReplicaRepairs} then replaces the replica. */
  void addDamage(long group, String reason) {
    byGroup.put(group, new Failure(reason, true));
  }

  /** Records a failure that expires after the pause, so that the host tries again. */
  void addTemporary(long group, String reason, Duration pause) {
    Failure failure = new Failure(reason, false);
    byGroup.put(group, failure);
    timers.schedule(pause, () -> byGroup.remove(group, failure));
  }

  /**
   * Records that a replica ran out of memory. The host opens it again after a pause, because another group may have filled the
   * heap. The pause doubles each time, in case it was this group.
   */
  void addOutOfMemory(long group, String reason) {
    int seconds =
        memoryPauses.merge(
            group,
            MEMORY_PAUSE_SECONDS_MIN,
            (last, first) -> Math.min(2 * last, MEMORY_PAUSE_SECONDS_MAX));
    addTemporary(
        group,
        reason + ". The host was out of memory, and tries again after " + seconds + " s",
        Duration.ofSeconds(seconds));
  }

  void clear(long group) {
    byGroup.remove(group);
  }

  boolean contains(long group) {
    return byGroup.containsKey(group);
  }

  Optional<String> reasonOf(long group) {
    return Optional.ofNullable(byGroup.get(group)).map(Failure::reason);
  }

  boolean isDamaged(long group) {
    return Optional.ofNullable(byGroup.get(group)).filter(Failure::isDamage).isPresent();
  }

  SortedSet<Long> damaged() {
    return byGroup.keySet().stream()
        .filter(this::isDamaged)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Passes each group and its reason to the action, in the order of the groups' ids. */
  void forEach(BiConsumer<Long, String> action) {
    byGroup.forEach((group, failure) -> action.accept(group, failure.reason()));
  }
}
