package io.balsa.kv.lease;

import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the leases that a promoted standby has copied from expiring while its source may still confirm them to their holders
 * (decision 22). Guarded by the {@link Lessor}'s lock.
 */
public final class LeaseHold {
  /*
   * The hold is itself a lease, which the promotion grants. A promotion restarts all leases in one entry, so the held ones
   * are those with the hold's grant index. Revoking the hold ends it.
   *
   * balsactl works in rounds: it renews each held lease that is alive on the source, and then the hold. A lease that was
   * already overdue when a complete round began has therefore ended on the source, and may expire. Without rounds, none does.
   */

  /** The id of the lease that stands for the hold. No member generates it. */
  public static final long ID = Long.MAX_VALUE;

  /** The TTL of that lease, which must never expire. */
  public static final Duration TTL = Duration.ofDays(36_500);

  private static final Logger LOG = LoggerFactory.getLogger(LeaseHold.class);
  private static final long WARNING_MILLIS = 60_000;

  private final NavigableSet<TrackedLease> overdue = TrackedLease.sortedBy(lease -> lease.deadline);

  /** The grant index of the held leases; 0 if there is no hold. Imported leases have that index, and are never held. */
  private long grantIndex;

  private long roundStart = Long.MIN_VALUE;
  private long attendedAt;
  private long nextWarning;

  LeaseHold() {}

  void onTracked(TrackedLease lease, long now) {
    if (lease.id == ID) {
      grantIndex = lease.grantIndex;
      attendedAt = now;
      nextWarning = now + WARNING_MILLIS;
    }
  }

  /** Takes an overdue lease, if it is held, until it is renewed or released. */
  boolean tryKeep(TrackedLease lease) {
    boolean isHeld = grantIndex != 0 && lease.grantIndex == grantIndex && lease.id != ID;
    if (isHeld) {
      overdue.add(lease);
    }
    return isHeld;
  }

  /** Returns the overdue leases that may now expire. Must precede the change of the deadline. */
  List<TrackedLease> onRenewal(TrackedLease lease, long now) {
    overdue.remove(lease);
    if (lease.id != ID) {
      return List.of();
    }
    List<TrackedLease> ended = releaseThrough(roundStart);
    roundStart = now;
    attendedAt = now;
    nextWarning = now + WARNING_MILLIS;
    return ended;
  }

  /** Returns the overdue leases that may now expire. */
  List<TrackedLease> onRemoved(TrackedLease lease) {
    overdue.remove(lease);
    if (lease.id != ID) {
      return List.of();
    }
    grantIndex = 0;
    return releaseThrough(Long.MAX_VALUE);
  }

  private List<TrackedLease> releaseThrough(long deadline) {
    List<TrackedLease> released =
        overdue.stream().takeWhile(lease -> lease.deadline <= deadline).toList();
    released.forEach(overdue::remove);
    return released;
  }

  /** Returns the number of overdue leases, if no round has ended for a while; otherwise 0. */
  int countUnattended(long now) {
    return now - attendedAt >= WARNING_MILLIS ? overdue.size() : 0;
  }

  void warnIfUnattended(long now) {
    if (!overdue.isEmpty() && now >= nextWarning) {
      nextWarning = now + WARNING_MILLIS;
      LOG.warn(
          "{} leases can't expire, because the cluster from which they were copied may still confirm them. Repeat 'balsactl standby"
              + " promote --planned'. If that cluster is stopped for good, run 'balsactl standby promote --force'",
          overdue.size());
    }
  }
}
