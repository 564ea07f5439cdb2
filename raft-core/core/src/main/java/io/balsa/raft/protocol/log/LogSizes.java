package io.balsa.raft.protocol.log;

import io.balsa.raft.invariant.Invariant;
import java.util.Arrays;

/** Estimates the size of log entries without reading them, for the limits on appends and on bytes in flight. */
public final class LogSizes {
  /*
   * The cumulative size of the log, approximated by a line through a few points:
   *
   *   bytes │                ·──● last
   *         │            ●──·         one point per granule of about 16 KiB
   *         │       ____●
   *         │  ____/                  older granules are merged in pairs
   *         │●/
   *         └──────────────────── index
   *         base
   *
   * Within a granule, all entries are assumed to have the same size. The estimate for a range is therefore off by at
   * most the size of the granules at its two ends. When POINTS_MAX points are in use, each pair of granules in the
   * older half is merged, so older granules are larger. Estimates remain accurate for the end of the log, which is the
   * only part that most followers need. A group needs at most 16 bytes per point, regardless of the length of its log.
   *
   * After a restart, the whole log is one granule, whose entries are assumed to have RESTORED_ENTRY_BYTES each. Exact
   * sizes would require reading the whole log. If the entries are actually smaller, an append contains fewer entries
   * than the limits permit, but still about a thousand with the default limits. If the entries are actually larger, the
   * driver splits the append when it reads the entries.
   */
  static final int POINTS_MAX = 24;

  static final long GRANULE_BYTES = 16 << 10;
  static final long RESTORED_ENTRY_BYTES = 1 << 10;

  private static final int POINTS_MIN = 4;

  private long baseIndex;

  private long baseBytes;

  /** The last index of each granule, ascending. {@link #pointBytes} contains the log's size up to each index. */
  private long[] pointIndexes = new long[POINTS_MIN];

  private long[] pointBytes = new long[POINTS_MIN];
  private int points;

  private long lastIndex;

  private long lastBytes;

  public LogSizes(long baseIndex, long lastIndex) {
    this.baseIndex = baseIndex;
    this.lastIndex = lastIndex;
    this.lastBytes = (lastIndex - baseIndex) * RESTORED_ENTRY_BYTES;
    if (lastIndex > baseIndex) {
      addPoint();
    }
  }

  public void append(long entryBytes) {
    lastIndex++;
    lastBytes += entryBytes;
    long granuleBegin = points == 0 ? baseBytes : pointBytes[points - 1];
    if (lastBytes - granuleBegin >= GRANULE_BYTES) {
      addPoint();
    }
  }

  private void addPoint() {
    if (points == POINTS_MAX) {
      mergeOlderHalf();
    }
    if (points == pointIndexes.length) {
      int length = Math.min(2 * points, POINTS_MAX);
      pointIndexes = Arrays.copyOf(pointIndexes, length);
      pointBytes = Arrays.copyOf(pointBytes, length);
    }
    pointIndexes[points] = lastIndex;
    pointBytes[points] = lastBytes;
    points++;
  }

  private void mergeOlderHalf() {
    int kept = 0;
    for (int i = 0; i < points; i++) {
      if (i >= points / 2 || i % 2 == 1) {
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
    long fromBytes = next == 0 ? baseBytes : pointBytes[next - 1];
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
