package io.balsa.raft.protocol.log;

/**
 * The durations of the last three writes of a node's log, including their flushes (decision 83).
 *
 * <p>A disk is slow if even its {@linkplain #fastestNanos fastest} write is slow, and fast if even its
 * {@linkplain #slowestNanos slowest} write is fast. A single outlier therefore proves neither.
 */
public final class WriteTimes {
  private static final int SAMPLES = 3;

  private final long[] durations = new long[SAMPLES];
  private final long[] completedAt = new long[SAMPLES];
  private int count;
  private int latest;

  void record(long nanos, long now) {
    latest = count < SAMPLES ? count++ : (latest + 1) % SAMPLES;
    durations[latest] = Math.max(1, nanos); // 0 means that there was no write.
    completedAt[latest] = now;
  }

  /** Returns the shortest duration; 0 before the first write. */
  public long fastestNanos() {
    long fastest = durations[0];
    for (int i = 1; i < count; i++) {
      fastest = Math.min(fastest, durations[i]);
    }
    return fastest;
  }

  /** Returns the longest duration. Ignores writes that completed before {@code since}, except for the latest one. */
  public long slowestNanos(long since) {
    long slowest = durations[latest];
    for (int i = 0; i < count; i++) {
      if (completedAt[i] - since >= 0) {
        slowest = Math.max(slowest, durations[i]);
      }
    }
    return slowest;
  }

  /** Returns when the latest write completed; undefined before the first one. */
  public long lastCompletedAt() {
    return completedAt[latest];
  }
}
