package io.balsa.kv.lease;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * A clock that runs only while this member can renew leases. It stops unless the lessor keeps calling {@link #keepRunning}. A
 * suspended process, a hung disk or a long command therefore costs a lease no more than the grace period. Thread-safe.
 */
final class RunningClock {
  private final LongSupplier nanoClock;
  private final long graceNanos;
  private long confirmedAt;
  private long confirmedNanos;

  /** @param grace how long the clock runs after a call of {@link #keepRunning} */
  RunningClock(LongSupplier nanoClock, Duration grace) {
    this.nanoClock = nanoClock;
    this.graceNanos = grace.toNanos();
    this.confirmedAt = nanoClock.getAsLong();
  }

  synchronized void keepRunning() {
    long now = nanoClock.getAsLong();
    confirmedNanos = nanosAt(now);
    confirmedAt = now;
  }

  synchronized long millis() {
    return nanosAt(nanoClock.getAsLong()) / 1_000_000;
  }

  private long nanosAt(long now) {
    return confirmedNanos + Math.min(now - confirmedAt, graceNanos);
  }
}
