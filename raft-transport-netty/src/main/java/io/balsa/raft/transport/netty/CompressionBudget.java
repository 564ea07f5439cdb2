package io.balsa.raft.transport.netty;

import java.util.concurrent.TimeUnit;

/**
 * A token bucket for the time that a transport spends on compression. While it is empty, frames are sent as they are, so the speed
 * of the compressor never caps a fast link. Thread-safe.
 */
final class CompressionBudget {
  /** Compression may take a third of the time. */
  private static final int PRICE = 3;

  /** Compression that saves next to nothing, as with encrypted values, may take 2 % of the time. */
  private static final int PRICE_IF_USELESS = 50;

  /** Lasts for 50 ms of uninterrupted work. Also limits the debt, because a pause of the process looks like work. */
  private static final long CAPACITY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The time at which the balance is zero. */
  private long emptyAt;

  CompressionBudget(long now) {
    emptyAt = now - CAPACITY_NANOS;
  }

  synchronized boolean isAvailable(long now) {
    return now - emptyAt >= 0;
  }

  /** @param ratio the size of the result, divided by that of the input */
  synchronized void charge(long startedAt, long now, double ratio) {
    long nanos = now - startedAt;
    long cost = nanos * (ratio < 0.95 ? PRICE : PRICE_IF_USELESS);
    long balance = Math.min(startedAt - emptyAt, CAPACITY_NANOS) + nanos - cost;
    emptyAt = now - Math.max(balance, -CAPACITY_NANOS);
  }
}
