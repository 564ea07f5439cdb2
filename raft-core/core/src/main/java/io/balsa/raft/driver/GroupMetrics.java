package io.balsa.raft.driver;

import io.balsa.raft.spi.RaftMetrics;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the measurements of one group to the application's {@link RaftMetrics}. Thread-safe.
 *
 * <p>Without metrics, a measurement costs one volatile read: callers check {@link #isEnabled} before they read the clock
 * or create a report.
 */
public final class GroupMetrics {
  private static final Logger log = LoggerFactory.getLogger(GroupMetrics.class);

  private final String group;
  private volatile @Nullable RaftMetrics target;

  GroupMetrics(String group) {
    this.group = group;
  }

  /** Replaces the current metrics, if any. */
  public void set(RaftMetrics metrics) {
    target = metrics;
  }

  public boolean isEnabled() {
    return target != null;
  }

  /** Reports a measurement. If the application's code fails, no further measurements are reported. */
  public void report(Consumer<RaftMetrics> measurement) {
    RaftMetrics metrics = target;
    if (metrics == null) {
      return;
    }
    try {
      measurement.accept(metrics);
    } catch (RuntimeException | Error e) {
      target = null;
      log.error("{}: {} failed, and receives no further measurements", group, metrics, e);
    }
  }
}
