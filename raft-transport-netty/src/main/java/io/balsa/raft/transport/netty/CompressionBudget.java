package io.balsa.raft.transport.netty;

import java.util.concurrent.TimeUnit;

/**
 * A token bucket for the time that a transport spends on compression. While it is empty, frames are sent as they are, so the speed
 * of the compressor never caps a fast link. Thread-safe.
 */
final class CompressionBudget {
  /** Compression counts as useless if at least this fraction of the size remains. */
  private static final double USELESS_RATIO = 0.95;

  /** Each nanosecond of compression costs this many tokens, so compression may take a third of the time. */
  private static final int PRICE = 3;

  /**
   * The tokens per nanosecond of compression if it saves next to nothing, as with encrypted values. Compression may then take
   * only 2 % of the time.
   */
  private static final int PRICE_IF_USELESS = 50;

  /**
   * The size of the bucket, which lasts for 50 ms of uninterrupted compression. Also limits a negative balance, because a pause
   * of the process looks like slow compression.
   */
  private static final long CAPACITY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The time at which the token bucket is empty. Its balance is the time that has passed since then. */
  private long emptyAt;

  CompressionBudget(long now) {
    emptyAt = now - CAPACITY_NANOS;
  }

  synchronized boolean isAvailable(long now) {
    return now - emptyAt >= 0;
  }

  /**
   * Deducts the cost of compressing one frame from the token bucket.
   *
   * @param ratio the size of the result, divided by that of the input
   */
  synchronized void charge(long startedAt, long now, double ratio) {
    long nanos = now - startedAt;
    long cost = nanos * (ratio < USELESS_RATIO ? PRICE : PRICE_IF_USELESS);
    long balance = Math.min(startedAt - emptyAt, CAPACITY_NANOS) + nanos - cost;
    emptyAt = now - Math.max(balance, -CAPACITY_NANOS);
  }
}
