package io.balsa.kv.lease;

import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The expiry deadlines of all leases, in milliseconds of the leader's monotonic clock. Each term has a new queue.
 * Guarded by the {@link Lessor}'s lock.
 */
final class LeaseExpiryQueue {

  static final class Lease {
    final long id;
    final long ttlSeconds;
    private final long grantIndex;

    // A time may change only while the lease isn't in the set that is sorted by it.
    private long deadline;
    private long checkpointAt;

    /** Whether the deadline has passed. An expired lease can't be renewed. */
    boolean isExpired;

    /** Whether the log may contain this lease's checkpoint, which the next renewal must clear; see {@link Lessor}. */
    boolean isCheckpointed;

    /**
     * The number of renewals that are clearing the checkpoint. No new one is proposed meanwhile, because it would follow
     * their commands in the log. Each of them schedules the next checkpoint when it ends.
     */
    int clearingRenewals;

    /** Renewals that arrived after the deadline, and are answered when this incarnation has ended. */
    private List<CompletableFuture<Void>> lateRenewals = List.of();

    Lease(LeaseRecord record) {
      this.id = record.id();
      this.ttlSeconds = record.grantedTtlSeconds();
      this.grantIndex = record.grantIndex();
      this.isCheckpointed = record.remainingTtlSeconds() > 0;
    }

    void addLateRenewal(CompletableFuture<Void> renewal) {
      if (lateRenewals.isEmpty()) {
        lateRenewals = new ArrayList<>(); // Few leases ever need the memory for a list.
      }
      lateRenewals.add(renewal);
    }

    /** Names this incarnation in a command. */
    SeenLease seen(long remainingSeconds) {
      return SeenLease.newBuilder()
          .setId(id)
          .setGrantIndex(grantIndex)
          .setRemainingTtl(remainingSeconds)
          .build();
    }
  }

  final long term;
  private final LeaseConfig config;
  private final Map<Long, Lease> leases = new HashMap<>();
  private final NavigableSet<Lease> deadlines = sortedBy(lease -> lease.deadline);
  private final NavigableSet<Lease> checkpoints = sortedBy(lease -> lease.checkpointAt);
  private final Map<Long, Lease> expired = new LinkedHashMap<>();

  /** Revoked leases that {@link #promote} must skip, because its list may still contain them. */
  private final Set<Long> revokedDuringPromotion = new HashSet<>();

  private boolean isPromoted;

  boolean isPromoting;

  /** Whether a proposal to revoke expired leases is in flight. */
  boolean isExpiring;

  /** The earliest time at which the lessor may again propose to revoke expired leases. */
  long expiryNotBefore;

  LeaseExpiryQueue(long term, LeaseConfig config, long now) {
    this.term = term;
    this.config = config;
    this.expiryNotBefore = now;
  }

  private static NavigableSet<Lease> sortedBy(ToLongFunction<Lease> time) {
    return new TreeSet<>(Comparator.comparingLong(time).thenComparingLong(lease -> lease.id));
  }

  /** Returns whether all leases from earlier terms have been added. */
  boolean isPromoted() {
    return isPromoted;
  }

  /** Adds all leases, each extended by an election timeout, because clients can't renew leases during an election. */
  void promote(List<LeaseRecord> records, long now) {
    long extension = config.electionTimeout().toMillis();
    for (LeaseRecord record : records) {
      if (!leases.containsKey(record.id()) && !revokedDuringPromotion.contains(record.id())) {
        add(record, now + extension);
      }
    }
    revokedDuringPromotion.clear();
    isPromoted = true;
  }

  /** Adds a lease whose TTL starts at the given time. Its id must not be present. */
  void add(LeaseRecord record, long fromMillis) {
    Lease lease = new Lease(record);
    leases.put(lease.id, lease);
    schedule(lease, fromMillis, record.effectiveTtlSeconds());
  }

  private void schedule(Lease lease, long fromMillis, long ttlSeconds) {
    deadlines.remove(lease);
    // Adds 1 ms, because the clock is truncated to milliseconds and can be almost 1 ms behind.
    lease.deadline = fromMillis + ttlSeconds * 1000 + 1;
    deadlines.add(lease);
    scheduleCheckpoint(lease, fromMillis);
  }

  void scheduleCheckpoint(Lease lease, long now) {
    long interval = config.checkpointInterval().toMillis();
    if (lease.ttlSeconds * 1000 > interval) {
      checkpoints.remove(lease);
      lease.checkpointAt = now + interval;
      checkpoints.add(lease);
    }
  }

  @Nullable Lease get(long id) {
    return leases.get(id);
  }

  void renew(Lease lease, long now) {
    schedule(lease, now, lease.ttlSeconds);
  }

  long remainingMillis(Lease lease, long now) {
    return lease.isExpired ? 0 : lease.deadline - now;
  }

  void expireIfOverdue(Lease lease, long now) {
    if (!lease.isExpired && lease.deadline <= now) {
      markExpired(lease);
    }
  }

  private void markExpired(Lease lease) {
    lease.isExpired = true;
    deadlines.remove(lease);
    checkpoints.remove(lease);
    expired.put(lease.id, lease);
  }

  /** Removes a revoked lease and returns its late renewals, which the lessor must then answer. */
  List<CompletableFuture<Void>> remove(long id) {
    if (!isPromoted) {
      revokedDuringPromotion.add(id);
    }
    expired.remove(id);
    Lease lease = leases.remove(id);
    if (lease == null) {
      return List.of();
    }
    deadlines.remove(lease);
    checkpoints.remove(lease);
    return lease.lateRenewals;
  }

  /**
   * Returns the expired leases that the next log entry revokes. A lease remains in the set of expired leases until
   * {@link #remove}, so that a failed revocation is retried.
   */
  List<SeenLease> expiredBatch(long now) {
    deadlines.stream()
        .takeWhile(lease -> lease.deadline <= now)
        .limit(config.expiryBatchMax())
        .toList()
        .forEach(this::markExpired);
    return expired.values().stream()
        .limit(config.expiryBatchMax())
        .map(lease -> lease.seen(0))
        .toList();
  }

  /** Returns the checkpoints that are due, and schedules the next checkpoint of each of these leases. */
  List<SeenLease> checkpointBatch(long now) {
    List<SeenLease> batch = new ArrayList<>();
    List<Lease> due =
        checkpoints.stream()
            .takeWhile(lease -> lease.checkpointAt <= now)
            .limit(config.checkpointBatchMax())
            .toList();
    for (Lease lease : due) {
      checkpoints.remove(lease);
      long remaining = LeaseConfig.ceilSeconds(remainingMillis(lease, now));
      if (remaining > 0 && lease.clearingRenewals == 0) {
        lease.isCheckpointed = true;
        scheduleCheckpoint(lease, now);
        batch.add(lease.seen(remaining));
      }
    }
    return batch;
  }

  /** Returns all late renewals, so that the lessor can fail them when this member's leadership ends. */
  List<CompletableFuture<Void>> allLateRenewals() {
    return expired.values().stream().flatMap(lease -> lease.lateRenewals.stream()).toList();
  }

  int size() {
    return leases.size();
  }
}
