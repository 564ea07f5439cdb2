package io.balsa.raft.protocol.distance;

/**
 * The shortest recent round trip to one peer: a windowed minimum, like the base delay of LEDBAT (RFC 6817). Pauses and queues
 * only lengthen a round trip, so the minimum shows the distance.
 *
 * <p>A link can be full for hours. So every sample can lower the minimum, but only those of a quiet link advance the window.
 *
 * <p>The window is a time and not a number of samples, because a long link has fewer samples. If several routes became longer at once,
 * the longest would otherwise look short for the longest time, and the leader would move to its end.
 */
final class MinRoundTrip {
  private static final int WINDOW_INTERVALS = 15;

  private final long intervalNanos;
  private long previousNanos = Distances.UNKNOWN;
  private long currentNanos = Distances.UNKNOWN;

  /** The time that the samples of the current window cover. */
  private long coveredNanos;

  /**
   * Whether the previous window's minimum was measured before the peer restarted, perhaps at another location. It must then
   * expire even if the link is always busy.
   */
  private boolean mayHaveMoved;

  /** @param intervalNanos the time between two pings, unless the response to the first takes longer */
  MinRoundTrip(long intervalNanos) {
    this.intervalNanos = intervalNanos;
  }

  long nanos() {
    return Math.min(previousNanos, currentNanos);
  }

  void record(long nanos, boolean isQuiet) {
    currentNanos = Math.min(currentNanos, nanos);
    if (isQuiet || mayHaveMoved) {
      coveredNanos += Math.max(nanos, intervalNanos);
    }
    if (coveredNanos >= WINDOW_INTERVALS * intervalNanos) {
      beginWindow(currentNanos);
      mayHaveMoved = false;
    }
  }

  /**
   * Starts a new window, because the peer may have moved. The old minimum stays valid during this window, because a process that
   * has just started responds slowly.
   */
  void onPeerRestarted() {
    beginWindow(nanos());
    mayHaveMoved = true;
  }

  private void beginWindow(long keptNanos) {
    previousNanos = keptNanos;
    currentNanos = Distances.UNKNOWN;
    coveredNanos = 0;
  }
}
