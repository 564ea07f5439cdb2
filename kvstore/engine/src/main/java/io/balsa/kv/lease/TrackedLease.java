package io.balsa.kv.lease;

import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/** The leader's data about one incarnation of a lease, that is, one grant of its id. Guarded by the {@link Lessor}'s lock. */
final class TrackedLease {
  final long id;
  final long ttlSeconds;
  final long grantIndex;

  // Sorted sets use the following times as keys. Remove the lease from such a set before changing
  // its time.
  long deadline;
  long checkpointAt;

  /** Whether the lease is from an earlier term and wasn't renewed since. Its deadline includes an election timeout. */
  boolean isInherited;

  /** Whether a renewal has added the lease before the leader has loaded all leases. */
  boolean isAdopted;

  /** Whether the deadline has passed. An expired lease can't be renewed. */
  boolean isExpired;

  /** Whether the log may contain a deadline for this lease, which the next renewal must clear. */
  boolean isCheckpointed;

  private List<CompletableFuture<Void>> waitingRenewals = List.of();

  TrackedLease(LeaseRecord record) {
    this.id = record.id();
    this.ttlSeconds = record.grantedTtlSeconds();
    this.grantIndex = record.grantIndex();
    this.isCheckpointed = record.isCheckpointed();
  }

  static NavigableSet<TrackedLease> sortedBy(ToLongFunction<TrackedLease> time) {
    return new TreeSet<>(Comparator.comparingLong(time).thenComparingLong(lease -> lease.id));
  }

  /** Returns the end of a TTL that starts now. Adds 1 ms, because the clock is truncated to milliseconds. */
  long endOfTtl(long now) {
    return now + ttlSeconds * 1000 + 1;
  }

  /** Adds a renewal that waits until the lease's deadline in the log (its checkpoint) is cleared, or the lease has ended. */
  CompletableFuture<Void> addWaitingRenewal() {
    if (waitingRenewals.isEmpty()) {
      waitingRenewals = new ArrayList<>(1); // Few leases need the memory for a list.
    }
    CompletableFuture<Void> renewal = new CompletableFuture<>();
    waitingRenewals.add(renewal);
    return renewal;
  }

  List<CompletableFuture<Void>> takeWaitingRenewals() {
    List<CompletableFuture<Void>> renewals = waitingRenewals;
    waitingRenewals = List.of();
    return renewals;
  }

  /** Returns the lease's id and grant index, by which a command tells this lease from a later one with the same id. */
  SeenLease.Builder seen() {
    return SeenLease.newBuilder().setId(id).setGrantIndex(grantIndex);
  }
}
