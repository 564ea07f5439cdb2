package io.balsa.raft.protocol.distance;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Tells whether a host's own messages may be filling a link. The bandwidth is unknown, so a leaky bucket models the queue
 * of a very thin link, with 1 Mbit/s.
 */
final class OwnTraffic {
  private static final long NANOS_PER_BYTE = 8_000;

  /** The modelled queueing delay up to which the link counts as quiet. It allows for a burst of heartbeats and small commands. */
  private static final long QUIET_NANOS_MAX = Duration.ofMillis(100).toNanos();

  /**
   * The upper limit of the modelled queueing delay. Real links are faster than the model, so a link must not count as busy for
   * long after the load has ended.
   */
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
