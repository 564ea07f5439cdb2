package io.balsa.kv.simulator.lease;

import static io.balsa.raft.testkit.world.World.FOREVER;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.state.rows.LeaseRecord;
import java.util.OptionalLong;

/** A lease from one grant to its end. Times are those at which the first member applied the change. */
final class Incarnation {
  final long id;
  final long ttlSeconds;
  final long grantIndex;
  final long startNanos;
  long endNanos = FOREVER;

  /** Whether the id was granted again while it existed, as only a standby does. */
  boolean isReplaced;

  /** Whether it has ended without a revocation. */
  boolean hasExpired;

  /** The time before which the lease must not expire. */
  long promisedNanos;

  /**
   * The highest commit index when {@link #promisedNanos} was last set. An older state may lack the entry that has cleared the
   * lease's checkpoint.
   */
  long promisedAtIndex;

  /** The latest time at which a renewal was received or answered. */
  long renewedNanos;

  /** The time from the replicated lease clock to its deadline, if it has a checkpoint. */
  OptionalLong checkpointMillis = OptionalLong.empty();

  Incarnation(LeaseRecord lease, long now) {
    this.id = lease.id();
    this.ttlSeconds = lease.grantedTtlSeconds();
    this.grantIndex = lease.grantIndex();
    this.startNanos = now;
    this.renewedNanos = now;
    this.promisedNanos = now + ttlSeconds * SECOND;
  }

  boolean exists() {
    return endNanos == FOREVER;
  }

  @Override
  public String toString() {
    return "lease "
        + Long.toHexString(id)
        + " (TTL "
        + ttlSeconds
        + " s, granted by entry "
        + grantIndex
        + ")";
  }
}
