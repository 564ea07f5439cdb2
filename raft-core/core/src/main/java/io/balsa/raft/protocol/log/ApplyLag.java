package io.balsa.raft.protocol.log;

/** Detects that a state machine needs too long to apply committed entries, by timing one entry at a time. */
public final class ApplyLag {
  /** A state machine lags if it needs this number of heartbeat intervals to apply a committed entry. */
  private static final int LAG_HEARTBEATS = 3;

  private final long delayMaxNanos;

  /** The entry that is being timed, and when it was known to be committed. */
  private long timedIndex;

  private long timedSince;
  private boolean isLagging;

  public ApplyLag(long heartbeatIntervalNanos) {
    this.delayMaxNanos = LAG_HEARTBEATS * heartbeatIntervalNanos;
  }

  /** Returns whether the state machine lags. It does so until it applies an entry in time, or has applied all entries. */
  public boolean update(LogPositions positions, long now) {
    boolean isLate = now - timedSince >= delayMaxNanos;
    if (positions.appliedIndex() < timedIndex) {
      isLagging = isLagging || isLate;
    } else {
      isLagging = isLagging && isLate && positions.appliedIndex() < positions.commitIndex();
      timedIndex = positions.commitIndex();
      timedSince = now;
    }
    return isLagging;
  }
}
