package io.balsa.raft.server;

import io.balsa.raft.server.locks.Hold;
import java.util.concurrent.CompletableFuture;

/**
 * The possession of a lock, a permit or a leadership of {@link ReplicatedLocks}. Its lease is renewed in the background
 * until it is released. Thread-safe; no method blocks.
 */
public final class LockHold implements AutoCloseable {
  private final Hold hold;

  LockHold(Hold hold) {
    this.hold = hold;
  }

  /**
   * Returns the fencing token. It is unique, higher than that of every earlier holder of a lock or leadership, and below
   * 2<sup>53</sup>.
   */
  public long token() {
    return hold.token();
  }

  /**
   * Returns whether the lease has certainly not expired. Reads the clock, so the answer is also right after a pause of the
   * process.
   */
  public boolean isValid() {
    return hold.isValid();
  }

  /**
   * Returns a future that completes if the hold ends without a {@link #release}: the lease couldn't be renewed, an administrator has
   * {@linkplain RaftAdmin#revokeLock revoked} the hold, or the service or the election is closing. Unless this process is paused, that happens before another one can acquire.
   *
   * <p>For the leadership of an {@linkplain ReplicatedLocks#elect election}, it also completes at a release, on the releasing thread
   * and before the role is passed on. So one callback can stop the leader's work, however the role ends.
   */
  public CompletableFuture<Void> lost() {
    return hold.lost();
  }

  /**
   * Releases the lock, permit or leadership. The future completes when the group knows it, but after a TTL or a minute at the
   * latest. Idempotent.
   */
  public CompletableFuture<Void> release() {
    return hold.release();
  }

  /** Releases the lock, permit or leadership like {@link #release}, without waiting for the group. */
  @Override
  public void close() {
    hold.close();
  }
}
