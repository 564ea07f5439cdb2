package io.balsa.raft.transport.netty;

import java.util.concurrent.ThreadLocalRandom;

/**
 * The delay before the next connection attempt: 20 ms, doubled with each failed attempt, up to 1 s. Up to half of the
 * delay is subtracted at random, so that members don't all reconnect to a restarted member at once. Not thread-safe.
 */
final class Backoff {
  private static final long NANOS_MIN = 20_000_000;
  private static final long NANOS_MAX = 1_000_000_000;

  private long nextNanos = NANOS_MIN;

  /**
   * Returns the rest of the delay, which counts from the start of the failed attempt. A pause after an attempt that has
   * timed out would only prolong the outage once a partition heals.
   */
  long nextDelayNanos(long attemptNanos) {
    long full = nextNanos;
    nextNanos = Math.min(NANOS_MAX, full * 2);
    long delay = full / 2 + ThreadLocalRandom.current().nextLong(full / 2 + 1);
    return Math.max(0, delay - attemptNanos);
  }

  void reset() {
    nextNanos = NANOS_MIN;
  }
}
