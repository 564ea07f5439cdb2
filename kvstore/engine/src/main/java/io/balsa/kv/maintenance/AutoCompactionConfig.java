package io.balsa.kv.maintenance;

import io.balsa.kv.model.UsageException;
import java.time.Duration;
import java.util.Optional;

/**
 * How much history automatic compaction keeps. Immutable.
 *
 * @param period how long history is kept; zero for no time limit
 * @param revisions how many of the latest revisions are kept; 0 for no limit
 */
public record AutoCompactionConfig(Duration period, long revisions) {
  public static final AutoCompactionConfig OFF = new AutoCompactionConfig(Duration.ZERO, 0);

  /** The minimum period. Shorter periods would make members check too often whether a compaction is due. */
  private static final Duration PERIOD_MIN = Duration.ofSeconds(1);

  public AutoCompactionConfig {
    if (!period.isZero() && period.compareTo(PERIOD_MIN) < 0) {
      throw new UsageException("--auto-compaction-retention must be 0 or at least 1s");
    }
  }

  Optional<RetentionPolicy> policy() {
    if (revisions > 0) {
      return Optional.of(new RevisionRetention(revisions));
    }
    return period.isZero() ? Optional.empty() : Optional.of(new PeriodicRetention(period));
  }
}
