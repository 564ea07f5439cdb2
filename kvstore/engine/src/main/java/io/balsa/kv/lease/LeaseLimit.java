package io.balsa.kv.lease;

import static io.balsa.kv.model.MemoryPlan.LEASE_BYTES;

import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.LeaseView;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of leases, because the leader keeps the deadlines of all leases on the heap. Every member counts the
 * memory that it would need as the leader. Leases that are being granted aren't counted yet, so the limit can be exceeded
 * by {@link #grantsMax} for each member. The limit is checked only by the member that proposes a lease, never when a lease is applied, so members with
 * different heaps still have the same state. Thread-safe.
 */
final class LeaseLimit implements ApplyListener {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseLimit.class);

  private final LeaseView leases;
  private final MemoryBudget budget;
  private final LongSupplier clusterBytesMax;
  private final MemoryBudget.Reservation memory;
  private final LongConsumer onResized;

  /** The number of leases. Written by the apply thread. */
  private volatile long count;

  /** Whether this member has logged that it lacks the memory for the existing leases. Used by the apply thread. */
  private boolean isShortageLogged;

  /**
   * Must be called before further commands are applied.
   *
   * @param clusterBytesMax the budget of the smallest member
   * @param onResized receives the memory of all leases, to make room for them
   */
  LeaseLimit(
      LeaseView leases, MemoryBudget budget, LongSupplier clusterBytesMax, LongConsumer onResized) {
    this.onResized = onResized;
    this.clusterBytesMax = clusterBytesMax;
    this.leases = leases;
    this.budget = budget;
    this.memory = budget.open();
    set(leases.count());
  }

  private void set(long newCount) {
    count = newCount;
    memory.set(newCount * LEASE_BYTES);
    onResized.accept(newCount * LEASE_BYTES);
    warnIfMemoryIsShort(newCount);
  }

  /**
   * Warns once if the leases exceed this member's budget by a tenth. They may have been granted before this member joined, or
   * before its heap was reduced.
   */
  private void warnIfMemoryIsShort(long newCount) {
    long leasesMax = budget.bytesMax() / LEASE_BYTES;
    if (newCount <= leasesMax) {
      isShortageLogged = false;
    } else if (newCount > leasesMax + leasesMax / 10 && !isShortageLogged) {
      isShortageLogged = true;
      LOG.warn(
          "the cluster has {} leases, but this member has memory for {}. It may run out of memory as the leader:"
              + " set the same heap size (BALSA_HEAP) on all members",
          newCount,
          leasesMax);
    }
  }

  long count() {
    return count;
  }

  /**
   * Returns the maximum number of grants that this member has proposed, but not applied. Its limit of open calls isn't enough,
   * because that can exceed the number of leases that a smaller member can hold.
   */
  long grantsMax() {
    return clusterBytesMax.getAsLong() / LEASE_BYTES / 4;
  }

  /**
   * Returns the maximum number of forwarded lease calls that this member serves at once. They need their own limit, because their
   * clients are charged only on the forwarding members.
   */
  long forwardedCallsMax() {
    return budget.bytesMax() / LEASE_BYTES / 4;
  }

  /** Returns whether another lease may be granted. */
  boolean allowsAnother() {
    long bytesMax = Math.min(budget.bytesMax(), clusterBytesMax.getAsLong());
    return bytesMax - budget.used() >= LEASE_BYTES;
  }

  @Override
  public void onLeaseGranted(LeaseRecord lease, boolean replaces) {
    set(replaces ? count : count + 1);
  }

  @Override
  public void onLeaseRevoked(long id) {
    set(count - 1);
  }

  @Override
  public void onRestored() {
    set(leases.count());
  }
}
