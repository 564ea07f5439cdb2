package io.balsa.raft.session;

/** A client's estimate of the log time: the log time in the last response, plus the time that has passed since then. */
final class EstimatedLogTime {
  private final RaftSession.Timer timer;
  private long logTime;

  /** The clock reading when {@code logTime} was received. */
  private long updatedAt;

  /** The highest clock reading so far, which is used instead of lower readings if the clock runs backwards. */
  private long latestReading;

  EstimatedLogTime(RaftSession.Timer timer) {
    this.timer = timer;
    latestReading = timer.nanoTime();
    updatedAt = latestReading;
  }

  /** Adopts the log time of a response, even if the estimate is higher because the local clock has run too fast. */
  void update(long responseTime) {
    logTime = responseTime;
    updatedAt = reading();
  }

  long now() {
    return logTime + (reading() - updatedAt);
  }

  private long reading() {
    long reading = timer.nanoTime();
    if (reading - latestReading > 0) {
      latestReading = reading;
    }
    return latestReading;
  }
}
