package io.balsa.raft.protocol.log;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Entry;
import java.util.Arrays;
import java.util.function.LongBinaryOperator;

/** Estimates the size of log entries without reading them, for the limits on appends and on bytes in flight. */
public final class LogSizes {
  /*
   * The cumulative size of the log, approximated by a line through a few points:
   *
   *   bytes │                ·──● last
   *         │            ●──·         one point per granule of about 16 KiB
   *         │       ____●
   *         │  ____/                  older granules are merged
   *         │●/
   *         └──────────────────── index
   *         base
   *
   * Within a granule, all entries are assumed to have the same size. The estimate for a range is therefore off by at
   * most the size of the granules at its two ends. A large entry has a granule of its own. Older granules are merged,
   * but only up to MERGED_BYTES_MAX: a follower that is far behind would otherwise get many times its window at once, and lose most of it.
   * The points need at most a thousandth of the log's size.
   */

  private static final long GRANULE_BYTES = 16 << 10;
  private static final long MERGED_BYTES_MAX = 128 << 10;

  /**
   * The number of newest granules (ranges of entries with a recorded size) that are never merged, because most followers need
   * them.
   */
  private static final int RECENT_POINTS = 12;

  static final long RESTORED_ENTRY_BYTES = 1 << 10;
  private static final int POINTS_MIN = 4;

  private long baseIndex;

  private long baseBytes;

  /**
   * The last index of each range of entries with a recorded size, ascending. {@link #pointBytes} has the log's size up to each
   * index.
   */
  private long[] pointIndexes = new long[POINTS_MIN];

  private long[] pointBytes = new long[POINTS_MIN];
  private int points;

  private long lastIndex;

  private long lastBytes;

  /** Assumes a size for the restored entries, until {@link #measure} is called. */
  public LogSizes(long baseIndex, long lastIndex) {
    this.baseIndex = baseIndex;
    this.lastIndex = lastIndex;
    this.lastBytes = (lastIndex - baseIndex) * RESTORED_ENTRY_BYTES;
    if (lastIndex > baseIndex) {
      addPoint();
    }
  }

  /**
   * Replaces all estimates with real sizes, which it measures for ranges of up to {@link #MERGED_BYTES_MAX}, or for single larger
   * entries.
   *
   * @param sizeBytes returns the size of the entries from one index (inclusive) to another (exclusive)
   */
  public void measure(LongBinaryOperator sizeBytes) {
    long throughIndex = lastIndex;
    reset(baseIndex);
    long count = 1;
    while (lastIndex < throughIndex) {
      count = Math.min(count, throughIndex - lastIndex);
      long bytes =
          Math.max(
              count * Entry.OVERHEAD_BYTES,
              sizeBytes.applyAsLong(lastIndex + 1, lastIndex + 1 + count));
      if (count == 1 || bytes <= MERGED_BYTES_MAX) {
        lastIndex += count;
        lastBytes += bytes;
        addPoint();
      }
      count = Math.max(1, Math.min(2 * count, count * MERGED_BYTES_MAX / 2 / bytes));
    }
  }

  public void append(long entryBytes) {
    if (entryBytes >= GRANULE_BYTES && lastBytes > bytesBefore(points)) {
      addPoint();
    }
    lastIndex++;
    lastBytes += entryBytes;
    if (lastBytes - bytesBefore(points) >= GRANULE_BYTES) {
      addPoint();
    }
  }

  private long bytesBefore(int granule) {
    return granule == 0 ? baseBytes : pointBytes[granule - 1];
  }

  private void addPoint() {
    if (points == pointIndexes.length) {
      mergeOlder();
      pointIndexes = Arrays.copyOf(pointIndexes, 2 * points);
      pointBytes = Arrays.copyOf(pointBytes, 2 * points);
    }
    pointIndexes[points] = lastIndex;
    pointBytes[points] = lastBytes;
    points++;
  }

  private void mergeOlder() {
    int kept = 0;
    for (int i = 0; i < points; i++) {
      if (i >= points - RECENT_POINTS || pointBytes[i + 1] - bytesBefore(kept) > MERGED_BYTES_MAX) {
        pointIndexes[kept] = pointIndexes[i];
        pointBytes[kept] = pointBytes[i];
        kept++;
      }
    }
    points = kept;
  }

  public void truncateFrom(long fromIndex) {
    lastBytes = bytesThrough(fromIndex - 1);
    lastIndex = fromIndex - 1;
    while (points > 0 && pointIndexes[points - 1] > lastIndex) {
      points--;
    }
  }

  public void compactThrough(long throughIndex) {
    baseBytes = bytesThrough(throughIndex);
    baseIndex = throughIndex;
    int dropped = 0;
    while (dropped < points && pointIndexes[dropped] <= throughIndex) {
      dropped++;
    }
    points -= dropped;
    System.arraycopy(pointIndexes, dropped, pointIndexes, 0, points);
    System.arraycopy(pointBytes, dropped, pointBytes, 0, points);
  }

  /** Removes all entries. The log then starts after {@code newBaseIndex}. */
  public void reset(long newBaseIndex) {
    baseIndex = newBaseIndex;
    lastIndex = newBaseIndex;
    lastBytes = baseBytes;
    points = 0;
  }

  /** Estimates the size of the entries from {@code prevIndex} (exclusive) to {@code throughIndex} (inclusive). */
  public long bytesBetween(long prevIndex, long throughIndex) {
    return bytesThrough(throughIndex) - bytesThrough(prevIndex);
  }

  /** Returns the last index of an append that starts after {@code prevIndex} and fits into about {@code bytesMax}. */
  public long lastWithin(long prevIndex, long throughMax, long bytesMax) {
    long fits = prevIndex;
    long tooFar = throughMax + 1;
    while (tooFar - fits > 1) {
      long middle = (fits + tooFar) >>> 1;
      if (bytesBetween(prevIndex, middle) <= bytesMax) {
        fits = middle;
      } else {
        tooFar = middle;
      }
    }
    return fits;
  }

  private long bytesThrough(long index) {
    Invariant.check(
        baseIndex <= index && index <= lastIndex,
        "the size through index %d is unknown: the log contains %d to %d",
        index,
        baseIndex + 1,
        lastIndex);
    int next = Arrays.binarySearch(pointIndexes, 0, points, index);
    if (next >= 0) {
      return pointBytes[next];
    }
    next = -next - 1;
    long fromIndex = next == 0 ? baseIndex : pointIndexes[next - 1];
    long fromBytes = bytesBefore(next);
    long toIndex = next == points ? lastIndex : pointIndexes[next];
    long toBytes = next == points ? lastBytes : pointBytes[next];
    if (index == fromIndex) {
      return fromBytes;
    }
    double share = (double) (index - fromIndex) / (toIndex - fromIndex);
    return fromBytes + (long) (share * (toBytes - fromBytes));
  }

  int points() {
    return points;
  }
}
