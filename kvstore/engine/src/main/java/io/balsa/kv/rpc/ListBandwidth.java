package io.balsa.kv.rpc;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the bandwidth of long responses while they slow down writes (decision 41). Thread-safe.
 *
 * <p>As in LEDBAT (RFC 6817), it compares the current latency with a baseline. It halves the rate if writes take
 * much longer than usual, and otherwise raises it slowly. Without writes, nothing is paced.
 */
final class ListBandwidth {
  /** After a pause, this amount is sent without a limit, so that a starting client isn't delayed. */
  static final long BURST_BYTES = 128 << 20;

  /** Bandwidth that was unused for this long is still available, because timers are late. */
  private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The rate changes after each interval. An interval lasts at least this long and contains a few writes. */
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int INTERVAL_WRITES_MIN = 4;

  /** The maximum duration of an interval. If one lasts longer, there are too few writes to protect by pacing. */
  private static final long INTERVAL_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  /** Writes count as slowed down if their mean latency exceeds the baseline by this factor. */
  private static final double LATENCY_FACTOR_MAX = 1.25;

  private static final double GROWTH = 1.05;

  /** The baseline is a moving average over about this number of intervals. */
  private static final int BASELINE_INTERVALS = 32;

  private final boolean isUnlimited;
  private final double rateMin;
  private final LongSupplier nanoClock;

  // The following fields are guarded by `this`. Rates are in bytes per nanosecond.
  private double rate;

  /** The latency of writes while long responses use no more than the minimum rate; NaN until it is known. */
  private double baselineNanos = Double.NaN;

  private long burstLeft = BURST_BYTES;

  /** The time at which all bytes so far would have been sent at the current rate. */
  private long freeAt;

  private long intervalStart;
  private boolean hasRecentWrites;
  private int writes;
  private long writeNanos;
  private long intervalBytes;
  private boolean hasDelayed;

  /** @param bytesPerSecondMin the bandwidth that long responses together always receive; {@link Long#MAX_VALUE} disables pacing */
  ListBandwidth(long bytesPerSecondMin, LongSupplier nanoClock) {
    this.isUnlimited = bytesPerSecondMin == Long.MAX_VALUE;
    this.rateMin = bytesPerSecondMin / 1e9;
    this.rate = rateMin;
    this.nanoClock = nanoClock;
    this.intervalStart = nanoClock.getAsLong();
    this.freeAt = intervalStart;
  }

  /** Records the time from a proposal until its result. */
  synchronized void onWrite(long nanos) {
    long now = nanoClock.getAsLong();
    writes++;
    // Cap the latency, so that a single write that has waited for an election doesn't distort the
    // baseline for long.
    writeNanos += Math.min(nanos, INTERVAL_NANOS_MAX);
    long elapsed = now - intervalStart;
    if (elapsed >= INTERVAL_NANOS && writes >= INTERVAL_WRITES_MIN) {
      adjust((double) writeNanos / writes, elapsed);
      hasRecentWrites = elapsed <= INTERVAL_NANOS_MAX;
      intervalStart = now;
      writes = 0;
      writeNanos = 0;
      intervalBytes = 0;
      hasDelayed = false;
    }
  }

  private void adjust(double latencyNanos, long elapsedNanos) {
    if (Double.isNaN(baselineNanos)) {
      baselineNanos = latencyNanos;
    }
    boolean isBaseline = hasDelayed ? rate == rateMin : intervalBytes <= rateMin * elapsedNanos;
    if (latencyNanos > LATENCY_FACTOR_MAX * baselineNanos && intervalBytes > 0) {
      rate = Math.max(rateMin, rate / 2);
    } else if (hasDelayed && intervalBytes >= rate * elapsedNanos / 2) {
      rate *= GROWTH;
    }
    if (isBaseline || latencyNanos < baselineNanos) {
      baselineNanos += (latencyNanos - baselineNanos) / BASELINE_INTERVALS;
    }
  }

  /** Returns the nanoseconds that a waiting response must still wait; 0 if it may be sent. */
  synchronized long delayNanos() {
    long delay = Math.max(0, freeAt - nanoClock.getAsLong());
    hasDelayed |= delay > 0;
    return delay;
  }

  /** Counts sent bytes. They delay the next ones, unless they are part of a burst or there are no writes to protect. */
  synchronized void onSent(long bytes) {
    long now = nanoClock.getAsLong();
    if (now - freeAt >= PAUSE_NANOS) {
      burstLeft = BURST_BYTES;
    }
    boolean hasWrites = hasRecentWrites && now - intervalStart <= INTERVAL_NANOS_MAX;
    boolean isPaced = !isUnlimited && hasWrites && bytes > burstLeft;
    freeAt = isPaced ? now - Math.min(now - freeAt, SLACK_NANOS) + (long) (bytes / rate) : now;
    burstLeft = Math.max(0, burstLeft - bytes);
    intervalBytes += bytes;
  }

  /** The bandwidth that paced responses currently share. */
  synchronized double bytesPerSecond() {
    return rate * 1e9;
  }
}
