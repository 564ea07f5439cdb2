package io.balsa.raft.driver;

import java.util.concurrent.atomic.AtomicLong;

/** Counts a worker's steps for {@link StallDetector}. Only the worker's current thread may change the count. */
final class Activity {
  /** Incremented at the start and at the end of each step. The detector tolerates stale values. */
  private final AtomicLong steps = new AtomicLong();

  void begin() {
    steps.lazySet(steps.getPlain() + 1);
  }

  void end() {
    steps.lazySet(steps.getPlain() + 1);
  }

  void nextStep() {
    steps.lazySet(steps.getPlain() + 2);
  }

  /** Returns a number that changes with each step. Thread-safe. */
  long steps() {
    return steps.get();
  }

  /** Returns whether a step was in progress when {@link #steps} returned this number. */
  static boolean isBusy(long steps) {
    return (steps & 1) == 1;
  }
}
