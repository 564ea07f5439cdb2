package io.balsa.raft.driver;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Limits the total rate at which a host sends snapshots to all peers. Never blocks. Thread-safe. */
final class SnapshotRateLimiter {
  private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

  private final long bytesPerSecond;
  private final LongSupplier clock;

  /** The time at which all reserved bytes will have been sent. */
  private long freeAt;

  SnapshotRateLimiter(long bytesPerSecond, LongSupplier clock) {
    this.bytesPerSecond = bytesPerSecond;
    this.clock = clock;
    this.freeAt = clock.getAsLong();
  }

  /** Reserves bandwidth, and returns the time at which to send. Unused bandwidth expires, which prevents bursts. */
  synchronized long reserve(long bytes) {
    long sendAt = Math.max(clock.getAsLong(), freeAt);
    freeAt = sendAt + (long) (bytes * NANOS_PER_SECOND / bytesPerSecond);
    return sendAt;
  }
}
