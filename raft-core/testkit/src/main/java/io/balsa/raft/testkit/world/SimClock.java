package io.balsa.raft.testkit.world;

/** The monotonic clock of a process, which can drift and jump. */
final class SimClock {
  private static final long PARTS = 1_000_000;

  private long offsetNanos;
  private long driftPartsPerMillion;

  /** Jumps ahead, as if the clock had continued while the machine was suspended. */
  void jump(long nanos) {
    offsetNanos += nanos;
  }

  /** Changes the clock's rate. */
  void changeRate(long virtualNanos, long newDriftPartsPerMillion) {
    long local = localTime(virtualNanos);
    driftPartsPerMillion = newDriftPartsPerMillion;
    offsetNanos += local - localTime(virtualNanos);
  }

  long localTime(long virtualNanos) {
    return offsetNanos + virtualNanos + virtualNanos * driftPartsPerMillion / PARTS;
  }

  /**
   * Returns a virtual time at which this clock has certainly reached the given local time. To allow for rounding, the
   * result is about 2 µs late.
   */
  long virtualTime(long localNanos) {
    long elapsed = localNanos - offsetNanos;
    double rate = 1 + (double) driftPartsPerMillion / PARTS;
    return (long) (elapsed / rate) + 2_000;
  }
}
