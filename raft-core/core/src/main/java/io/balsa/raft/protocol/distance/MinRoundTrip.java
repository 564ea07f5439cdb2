package io.balsa.raft.protocol.distance;

/**
 * The shortest recent round trip to one peer: a windowed minimum, like the base delay of LEDBAT (RFC 6817). Pauses and queues
 * only lengthen a round trip, so the minimum shows the distance.
 *
 * <p>A link can be full for hours. So every sample can lower the minimum, but only those of a quiet link advance the window.
 */
final class MinRoundTrip {
  private static final int WINDOW_SAMPLES = 15;

  private long previousNanos = Distances.UNKNOWN;
  private long currentNanos = Distances.UNKNOWN;
  private int samples;

  /**
   * Whether the previous window's minimum was measured before the peer restarted, perhaps at another location. It must then
   * expire even if the link is always busy.
   */
  private boolean mayHaveMoved;

  long nanos() {
    return Math.min(previousNanos, currentNanos);
  }

  void record(long nanos, boolean isQuiet) {
    currentNanos = Math.min(currentNanos, nanos);
    if ((isQuiet || mayHaveMoved) && ++samples == WINDOW_SAMPLES) {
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
    samples = 0;
  }
}
