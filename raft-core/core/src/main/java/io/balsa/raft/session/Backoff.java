package io.balsa.raft.session;

/** Exponential backoff from 10 ms to 320 ms, with jitter, so that sessions don't retry simultaneously. */
final class Backoff {
  private static final long FIRST_NANOS = 10_000_000;
  private static final int DOUBLINGS_MAX = 5;

  private final long salt;
  private int failures;
  private long attempts;

  Backoff(long salt) {
    this.salt = salt;
  }

  void succeeded() {
    failures = 0;
  }

  /** Returns a random delay between 50% and 100% of the current backoff. */
  long next() {
    long due = FIRST_NANOS << Math.min(failures, DOUBLINGS_MAX);
    failures++;
    attempts++;
    return due / 2 + Math.floorMod(hash(salt + attempts), due / 2);
  }

  private static long hash(long value) {
    long product = value * 0x9E3779B97F4A7C15L;
    return product ^ (product >>> 29);
  }
}
