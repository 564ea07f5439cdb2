package io.balsa.kv.state.history;

import java.time.Duration;

/**
 * The pace at which compacted history is removed. Immutable.
 *
 * @param scanRows the number of events that one step scans
 * @param pause the time between two steps in the background
 */
public record CompactionConfig(int scanRows, Duration pause) {
  public static final CompactionConfig DEFAULT = new CompactionConfig(1000, Duration.ofMillis(10));

  public CompactionConfig {
    if (scanRows < 1 || pause.isNegative()) {
      throw new IllegalArgumentException(
          "scanRows must be positive, and pause must not be negative");
    }
  }
}
