package io.balsa.kv.maintenance;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Keeps the history of the latest period, such as the last ten hours. Like etcd, compacts for the first time when the
 * member has run for one period, and then once per period or once an hour, whichever is more frequent.
 */
final class PeriodicRetention implements RetentionPolicy {
  private static final long HOUR_NANOS = Duration.ofHours(1).toNanos();
  private static final int CHECKS_PER_COMPACTION = 10;

  private final long periodNanos;
  private final long compactionNanos;

  /** The recorded revisions, oldest first. If several are at least one period old, only the latest of them is kept. */
  private final Deque<Sample> samples = new ArrayDeque<>();

  /** The earliest time of the next compaction; only valid if {@link #hasCompacted}. */
  private long nextCompactionNanos;

  private boolean hasCompacted;

  private record Sample(long nanos, long revision) {}

  PeriodicRetention(Duration period) {
    this.periodNanos = period.toNanos();
    this.compactionNanos = Math.min(periodNanos, HOUR_NANOS);
  }

  @Override
  public Duration checkInterval() {
    return Duration.ofNanos(compactionNanos / CHECKS_PER_COMPACTION);
  }

  @Override
  public long revisionToCompact(long nowNanos, long currentRevision) {
    samples.add(new Sample(nowNanos, currentRevision));
    Sample oldest = samples.remove();
    while (!samples.isEmpty() && isOutdated(samples.element(), nowNanos)) {
      oldest = samples.remove();
    }
    samples.addFirst(oldest);
    boolean isDue = !hasCompacted || nowNanos - nextCompactionNanos >= 0;
    return isDue && isOutdated(oldest, nowNanos) ? oldest.revision() : 0;
  }

  private boolean isOutdated(Sample sample, long nowNanos) {
    return nowNanos - sample.nanos() >= periodNanos;
  }

  @Override
  public void onCompacted(long nowNanos) {
    hasCompacted = true;
    nextCompactionNanos = nowNanos + compactionNanos;
  }
}
