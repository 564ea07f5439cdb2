package io.balsa.kv.lease;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time for which this process has been running. A suspension, for example of the virtual machine, doesn't count:
 * clients can't renew their leases meanwhile, and their requests may be waiting when the process continues. Thread-safe.
 */
final class RunningClock {
  private final LongSupplier nanoClock;
  private final long gapNanosMax;
  private long lastNanos;
  private long runningNanos;

  /** @param gapMax the longest possible time between two calls of {@link #millis} while the process is running */
  RunningClock(LongSupplier nanoClock, Duration gapMax) {
    this.nanoClock = nanoClock;
    this.gapNanosMax = gapMax.toNanos();
    this.lastNanos = nanoClock.getAsLong();
  }

  synchronized long millis() {
    long now = nanoClock.getAsLong();
    runningNanos += Math.min(now - lastNanos, gapNanosMax);
    lastNanos = now;
    return runningNanos / 1_000_000;
  }
}
