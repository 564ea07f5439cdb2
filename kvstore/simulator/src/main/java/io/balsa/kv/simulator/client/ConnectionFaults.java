package io.balsa.kv.simulator.client;

import java.util.SplittableRandom;

/** The delays and faults between the clients and the members. Each seed enables a subset of them. */
final class ConnectionFaults {

  private static final long DELAY_NANOS_MIN = 50_000;
  private static final int[] PERCENTAGES = {0, 0, 1, 5};
  private static final int[] WINDOW_BYTES = {1, 300, 4 << 10, 32 << 10};

  private final SplittableRandom random;
  private final int latePercent;
  private final int brokenPercent;
  private final int slowPercent;
  private boolean isHealed;

  ConnectionFaults(SplittableRandom random) {
    this.random = random;
    this.latePercent = pick(PERCENTAGES);
    this.brokenPercent = pick(PERCENTAGES);
    this.slowPercent = pick(PERCENTAGES);
  }

  void heal() {
    isHealed = true;
  }

  long delayNanos() {
    return strikes(latePercent) ? durationNanos() : DELAY_NANOS_MIN + random.nextInt(500_000);
  }

  /** Returns the time until a broken connection is noticed, by a reset or by a missing keep-alive. */
  long detectionNanos() {
    return isHealed ? 0 : durationNanos();
  }

  /** Returns from 50 µs to 0.8 s. Each order of magnitude is equally likely. */
  long durationNanos() {
    return (DELAY_NANOS_MIN + random.nextInt((int) DELAY_NANOS_MIN)) << random.nextInt(14);
  }

  /** Decides whether the connection breaks just before a message. */
  boolean breaks() {
    return strikes(brokenPercent) && random.nextBoolean();
  }

  /** Decides whether the client stops reading for a while before a response. */
  boolean stalls() {
    return strikes(slowPercent);
  }

  /** Returns the size of the unread responses at which a call exerts back-pressure. */
  int windowBytes() {
    return pick(WINDOW_BYTES);
  }

  private boolean strikes(int percent) {
    return !isHealed && random.nextInt(100) < percent;
  }

  private int pick(int[] values) {
    return values[random.nextInt(values.length)];
  }
}
