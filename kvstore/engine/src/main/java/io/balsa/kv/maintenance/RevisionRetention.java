package io.balsa.kv.maintenance;

import java.time.Duration;

/** Keeps a configured number of revisions. Like etcd, compacts every five minutes. */
final class RevisionRetention implements RetentionPolicy {
  private final long revisions;

  RevisionRetention(long revisions) {
    this.revisions = revisions;
  }

  @Override
  public Duration checkInterval() {
    return Duration.ofMinutes(5);
  }

  @Override
  public long revisionToCompact(long nowNanos, long currentRevision) {
    return Math.max(0, currentRevision - revisions);
  }
}
