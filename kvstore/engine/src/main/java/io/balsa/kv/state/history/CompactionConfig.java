package io.balsa.kv.state.history;

import java.time.Duration;

/**
 * The pace at which compacted history is removed. Immutable.
 *
 * @param scanRows the number of events that one step scans
 * @param removalRows the number of removable events that are collected before they are deleted together
 * @param pause the time between two steps in the background
 */
public record CompactionConfig(int scanRows, int removalRows, Duration pause) {
  public static final CompactionConfig DEFAULT =
      new CompactionConfig(1000, 1 << 16, Duration.ofMillis(10));

  public CompactionConfig {
    if (scanRows < 1 || removalRows < 1 || pause.isNegative()) {
      throw new IllegalArgumentException(
          "scanRows and removalRows must be positive, and pause must not be negative");
    }
  }
}
