package io.balsa.raft.protocol.distance;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Tells whether a host's own messages may be filling a link. The bandwidth is unknown, so a leaky bucket models the queue
 * of a very thin link, with 1 Mbit/s.
 */
final class OwnTraffic {
  private static final long NANOS_PER_BYTE = 8_000;

  /** Leaves room for the heartbeats and small commands that arrive together. */
  private static final long QUIET_NANOS_MAX = Duration.ofMillis(100).toNanos();

  /** Real links are faster, so the modelled queue must not outlast a load by much. */
  private static final long QUEUE_NANOS_MAX = Duration.ofSeconds(10).toNanos();

  private final LongSupplier totalBytes;
  private long countedBytes;
  private long countedAt;
  private long queueNanos;

  OwnTraffic(LongSupplier totalBytes, long now) {
    this.totalBytes = totalBytes;
    this.countedAt = now;
  }

  boolean isBusy(long now) {
    long bytes = totalBytes.getAsLong();
    long growth = (bytes - countedBytes) * NANOS_PER_BYTE - (now - countedAt);
    queueNanos = Math.max(0, Math.min(queueNanos + growth, QUEUE_NANOS_MAX));
    countedBytes = bytes;
    countedAt = now;
    return queueNanos > QUIET_NANOS_MAX;
  }
}
