package io.balsa.kv.maintenance;

import java.time.Duration;

/** Determines how much history automatic compaction keeps. Used by one thread. */
interface RetentionPolicy {

  /** The time between two calls of {@link #revisionToCompact}. */
  Duration checkInterval();

  /**
   * Returns the revision at which to compact the history now, or 0 if no compaction is due. Must be called regularly on
   * all members, so that a new leader knows the past revisions.
   */
  long revisionToCompact(long nowNanos, long currentRevision);

  /** Called after a successful compaction. */
  default void onCompacted(long nowNanos) {}
}
