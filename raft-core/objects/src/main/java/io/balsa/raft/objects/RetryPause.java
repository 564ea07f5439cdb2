package io.balsa.raft.objects;

import java.time.Duration;

/** The pause before a failed task starts again: one second, doubled after each failure, up to a minute. Not thread-safe. */
final class RetryPause {
  static final Duration FIRST = Duration.ofSeconds(1);
  private static final Duration MAX = Duration.ofMinutes(1);

  private Duration next = FIRST;

  /** Returns the pause after another failure. */
  Duration next() {
    Duration pause = next;
    Duration doubled = pause.multipliedBy(2);
    next = doubled.compareTo(MAX) < 0 ? doubled : MAX;
    return pause;
  }
}
