package io.balsa.raft.transport.netty;

import java.time.Duration;
import org.slf4j.event.Level;

/**
 * Chooses the log level of a problem that repeats with each connection attempt. During restarts and membership changes,
 * connections fail for a short time, and for the same reasons as with a wrong configuration. A problem is therefore
 * logged as information at first, and as a warning only if it persists. Not thread-safe.
 */
final class RepeatedProblem {
  /** The time in which a restarted or moved member is reachable again. */
  static final Duration RESTART = Duration.ofSeconds(30);

  /** If no attempt has failed for this time, the next failure is a new problem. */
  private static final long PAUSE_NANOS_MAX = Duration.ofSeconds(30).toNanos();

  private String description = "";
  private boolean isOngoing;
  private boolean isWarned;
  private long firstNanos;
  private long lastNanos;

  /**
   * Reports a failed attempt. Returns {@code WARN} once, as soon as the problem has lasted for {@code patience},
   * {@code INFO} if the description has changed, and otherwise {@code DEBUG}.
   */
  Level onFailure(String newDescription, Duration patience, long nowNanos) {
    if (!isOngoing || nowNanos - lastNanos > PAUSE_NANOS_MAX) {
      isOngoing = true;
      isWarned = false;
      firstNanos = nowNanos;
      description = "";
    }
    lastNanos = nowNanos;
    boolean isNew = !newDescription.equals(description);
    description = newDescription;
    if (!isWarned && nowNanos - firstNanos >= patience.toNanos()) {
      isWarned = true;
      return Level.WARN;
    }
    return isNew ? Level.INFO : Level.DEBUG;
  }

  /** Returns the time from the first to the last failed attempt, in seconds. */
  long seconds() {
    return Duration.ofNanos(lastNanos - firstNanos).toSeconds();
  }
}
