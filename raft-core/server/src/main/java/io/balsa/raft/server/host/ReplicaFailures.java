package io.balsa.raft.server.host;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.retry.Backoff;
import io.balsa.raft.server.problem.Cause;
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
  private static final Backoff MEMORY_BACKOFF =
      new Backoff(Duration.ofSeconds(10), Duration.ofSeconds(600));

  /**
   * The pause after a failed attempt to keep a copy of a replaced replica. A copy that doesn't fit fills the disk for a moment,
   * which delays all groups.
   */
  private static final Duration COPY_RETRY_PAUSE = Duration.ofMinutes(1);

  private enum Kind {
    DAMAGE,
    NO_COPY,
    RESTORE,
    OTHER
  }

  private record Failure(String reason, Kind kind) {}

  private final RaftRuntime.Lane timers;
  private final Map<Long, Failure> byGroup = new ConcurrentSkipListMap<>();

  /** How often each group has run out of memory. */
  private final Map<Long, Integer> memoryFailures = new ConcurrentHashMap<>();

  ReplicaFailures(RaftRuntime.Lane timers) {
    this.timers = timers;
  }

  /** Records a failure that stays until it is {@linkplain #clear cleared}. */
  void addLasting(long group, String reason) {
    byGroup.put(group, new Failure(reason, Kind.OTHER));
  }

  /** Like {@link #addLasting}, for a restore from the archive. */
  void addFailedRestore(long group, String reason) {
    byGroup.put(group, new Failure(reason, Kind.RESTORE));
  }

  /** Like {@link #addLasting}, for damaged files. {@link ReplicaRepairs} then replaces the replica. */
  void addDamage(long group, String reason) {
    byGroup.put(group, new Failure(reason, Kind.DAMAGE));
  }

  /** Records a failure that expires after the pause, so that the host tries again. */
  void addTemporary(long group, String reason, Duration pause) {
    addTemporary(group, new Failure(reason, Kind.OTHER), pause);
  }

  private void addTemporary(long group, Failure failure, Duration pause) {
    byGroup.put(group, failure);
    timers.schedule(pause, () -> byGroup.remove(group, failure));
  }

  /**
   * Records that a replica ran out of memory. The host opens it again after a pause, because another group may have filled the
   * heap. The pause doubles each time, in case it was this group.
   */
  void addOutOfMemory(long group, String reason) {
    Duration pause = MEMORY_BACKOFF.pause(memoryFailures.merge(group, 1, Integer::sum) - 1);
    addTemporary(
        group,
        reason + ". The host was out of memory, and tries again after " + pause.toSeconds() + " s",
        pause);
  }

  /** Records for a minute that a replica can't be deleted, because its copy has failed. Returns the reason for the operator. */
  String addFailedCopy(long group, StorageException cause) {
    String reason =
        "it must be replaced, but the host "
            + cause.getMessage()
            + ". Make room for its log and snapshot; the host tries again every minute";
    addTemporary(group, new Failure(reason, Kind.NO_COPY), COPY_RETRY_PAUSE);
    return reason;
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

  Cause causeOf(long group) {
    if (isDamaged(group)) {
      return Cause.REPLICA_DAMAGED;
    }
    return has(group, Kind.RESTORE) ? Cause.RESTORE_FAILED : Cause.REPLICA_STOPPED;
  }

  boolean isDamaged(long group) {
    return has(group, Kind.DAMAGE);
  }

  /** Returns whether the pause after {@link #addFailedCopy} still lasts. */
  boolean hasFailedCopy(long group) {
    return has(group, Kind.NO_COPY);
  }

  private boolean has(long group, Kind kind) {
    return Optional.ofNullable(byGroup.get(group)).filter(it -> it.kind() == kind).isPresent();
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
