package io.balsa.kv.model;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Limits the number of log lines per interval, so that an overloaded member or a misconfigured client doesn't fill the
 * log. Thread-safe.
 */
public final class LogLimiter {
  static final int LINES_MAX = 20;
  static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final int linesMax;
  private boolean hasBegun;
  private long intervalStart;
  private int lines;
  private long omitted;

  public LogLimiter() {
    this(LINES_MAX);
  }

  /** @param linesMax the number of lines in ten seconds */
  public LogLimiter(int linesMax) {
    this.linesMax = linesMax;
  }

  /** Returns the number of lines omitted since the last logged line; empty if this line must be omitted, too. */
  public synchronized OptionalLong admit(long nowNanos) {
    if (!hasBegun || nowNanos - intervalStart >= INTERVAL_NANOS) {
      hasBegun = true;
      intervalStart = nowNanos;
      lines = 0;
    }
    if (lines == linesMax) {
      omitted++;
      return OptionalLong.empty();
    }
    lines++;
    long omittedBefore = omitted;
    omitted = 0;
    return OptionalLong.of(omittedBefore);
  }

  /** Returns the end of a log line that mentions omitted lines; empty if there were none. */
  public static String suffix(long omittedBefore) {
    return omittedBefore == 0 ? "" : "; " + omittedBefore + " similar lines were omitted before";
  }
}
