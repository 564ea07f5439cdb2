package io.balsa.kv.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LogLimiterTest {

  @Test
  void linesAreLimitedPerIntervalAndOmittedLinesAreCounted() {
    LogLimiter limiter = new LogLimiter();
    long start = Long.MAX_VALUE - 5; // The clock may overflow.
    for (int line = 0; line < LogLimiter.LINES_MAX; line++) {
      assertThat(limiter.admit(start + line)).hasValue(0);
    }
    assertThat(limiter.admit(start + 100)).isEmpty();
    assertThat(limiter.admit(start + LogLimiter.INTERVAL_NANOS - 1)).isEmpty();
    assertThat(limiter.admit(start + LogLimiter.INTERVAL_NANOS)).hasValue(2);
    assertThat(limiter.admit(start + LogLimiter.INTERVAL_NANOS)).hasValue(0);
  }
}
