package io.balsa.kv.lease;

import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The expiry deadlines of all leases, in milliseconds of the leader's monotonic clock. Each term has a new queue.
 * Guarded by the {@link Lessor}'s lock.
 */
final class LeaseExpiryQueue {
  final long term;
  final CheckpointSchedule checkpoints;
  private final LeaseConfig config;
  private final Map<Long, TrackedLease> leases = new HashMap<>();
  private final NavigableSet<TrackedLease> deadlines =
      TrackedLease.sortedBy(lease -> lease.deadline);
  private final Map<Long, TrackedLease> expired = new LinkedHashMap<>();
  private final LeaseHold hold = new LeaseHold();

  /** Revoked leases that {@link #promote} must skip, because its list may still contain them. */
  private final Set<Long> revokedDuringPromotion = new HashSet<>();

  private boolean isPromoted;

  boolean isPromoting;

  /** The proposed checkpoint whose outcome is unknown, if any. */
  @Nullable LeaseDeadlines checkpointInFlight;

  /** Whether a proposal to revoke expired leases is in flight. */
  boolean isExpiring;

  /** The earliest time at which the lessor may again propose to revoke expired leases. */
  long expiryNotBefore;

  LeaseExpiryQueue(long term, LeaseConfig config, long now) {
    this.term = term;
    this.config = config;
    this.checkpoints = new CheckpointSchedule(config);
    this.expiryNotBefore = now;
  }

  /** Returns whether all leases from earlier terms have been added. */
  boolean isPromoted() {
    return isPromoted;
  }

  /** Adds all leases, each extended by an election timeout, because clients can't renew leases during an election. */
  void promote(List<LeaseRecord> records, long leaseClock, long now) {
    checkpoints.start(leaseClock, now);
    isPromoted = true;
    for (LeaseRecord record : records) {
      if (isCurrent(record)) {
        // Replace any entry that the report of a grant has added. That grant may be from an earlier
        // term, and lack the checkpoint that followed it.
        var _ = remove(record.id());
        inherit(record, now);
      }
    }
    revokedDuringPromotion.clear();
  }

  private boolean isCurrent(LeaseRecord record) {
    TrackedLease reported = leases.get(record.id());
    return reported == null
        ? !revokedDuringPromotion.contains(record.id())
        : reported.grantIndex == record.grantIndex() && !reported.isAdopted;
  }

  /**
   * Adds a single lease whose renewal can't wait until {@link #promote} has loaded all leases. Has no effect once they are
   * loaded.
   *
   * @param mayGetDeadline whether an entry that the record doesn't include may checkpoint the lease
   */
  void adopt(LeaseRecord record, boolean mayGetDeadline, long now) {
    if (!isPromoted && isCurrent(record)) {
      var _ = remove(record.id());
      TrackedLease lease = new TrackedLease(record);
      lease.isAdopted = true;
      lease.isCheckpointed |= mayGetDeadline;
      track(lease, lease.endOfTtl(now), now);
    }
  }

  boolean hasAdopted(long id) {
    TrackedLease lease = leases.get(id);
    return lease != null && lease.isAdopted;
  }

  private void inherit(LeaseRecord record, long now) {
    TrackedLease lease = new TrackedLease(record);
    lease.isInherited = true;
    long end =
        record.isCheckpointed()
            ? checkpoints.toLocalTime(record.deadlineMillis())
            : lease.endOfTtl(now);
    track(lease, end + config.electionTimeout().toMillis(), now);
  }

  /** Adds a lease that was just granted. Its id must not be present. */
  void add(LeaseRecord record, long now) {
    TrackedLease lease = new TrackedLease(record);
    track(lease, lease.endOfTtl(now), now);
  }

  private void track(TrackedLease lease, long deadline, long now) {
    lease.deadline = deadline;
    leases.put(lease.id, lease);
    deadlines.add(lease);
    checkpoints.add(lease, now);
    hold.onTracked(lease, now);
  }

  @Nullable TrackedLease get(long id) {
    return leases.get(id);
  }

  void renew(TrackedLease lease, long now) {
    deadlines.remove(lease);
    hold.onRenewal(lease, now).forEach(this::markExpired);
    lease.deadline = lease.endOfTtl(now);
    lease.isInherited = false;
    deadlines.add(lease);
    checkpoints.onRenewal(lease, now);
  }

  long remainingMillis(TrackedLease lease, long now) {
    return lease.isExpired ? 0 : lease.deadline - now;
  }

  void expireIfOverdue(TrackedLease lease, long now) {
    if (!lease.isExpired && lease.deadline <= now) {
      deadlines.remove(lease);
      if (!hold.tryKeep(lease)) {
        markExpired(lease);
      }
    }
  }

  boolean isExpired(long id) {
    return expired.containsKey(id);
  }

  private void markExpired(TrackedLease lease) {
    lease.isExpired = true;
    expired.put(lease.id, lease);
  }

  /** Removes a revoked lease and returns its waiting renewals, which the lessor must then answer. */
  List<CompletableFuture<Void>> remove(long id) {
    if (!isPromoted) {
      revokedDuringPromotion.add(id);
    }
    expired.remove(id);
    TrackedLease lease = leases.remove(id);
    if (lease == null) {
      return List.of();
    }
    deadlines.remove(lease);
    checkpoints.remove(lease);
    hold.onRemoved(lease).forEach(this::markExpired);
    return lease.takeWaitingRenewals();
  }

  /**
   * Returns the expired leases that the next log entry revokes. A lease remains in the set of expired leases until
   * {@link #remove}, so that a failed revocation is retried.
   */
  List<SeenLease> expiredBatch(long now) {
    int expiredMax = expired.size() + config.expiryBatchMax();
    while (expired.size() < expiredMax
        && !deadlines.isEmpty()
        && deadlines.first().deadline <= now) {
      expireIfOverdue(deadlines.first(), now);
    }
    hold.warnIfUnattended(now);
    return expired.values().stream()
        .limit(config.expiryBatchMax())
        .map(lease -> lease.seen().build())
        .toList();
  }

  /** Removes all waiting renewals, so that the lessor can fail them when this member's leadership ends. */
  List<CompletableFuture<Void>> takeWaitingRenewals() {
    return Stream.concat(expired.values().stream(), checkpoints.renewed())
        .flatMap(lease -> lease.takeWaitingRenewals().stream())
        .toList();
  }

  int countUnattended(long now) {
    return hold.countUnattended(now);
  }

  int size() {
    return leases.size();
  }
}
