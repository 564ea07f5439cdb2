package io.balsa.raft.server.locks;

/** An uninterrupted period in which a process can rely on its lease. Once it has ended, it stays so. Thread-safe. */
final class LeaseValidity {
  private final LockClock clock;
  private long endNanos;

  LeaseValidity(LockClock clock, long endNanos) {
    this.clock = clock;
    this.endNanos = endNanos;
  }

  synchronized boolean isValid() {
    return clock.nanoTime() < endNanos;
  }

  /** Extends the lease's validity to the new time. Returns false if it has already expired. */
  synchronized boolean extend(long newEndNanos) {
    boolean isValid = isValid();
    endNanos = isValid ? newEndNanos : Long.MIN_VALUE;
    return isValid;
  }

  synchronized void end() {
    endNanos = Long.MIN_VALUE;
  }
}
