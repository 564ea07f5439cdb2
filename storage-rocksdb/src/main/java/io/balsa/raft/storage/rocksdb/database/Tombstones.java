package io.balsa.raft.storage.rocksdb.database;

import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Decides when the deleted rows of a column family are worth a rewrite. RocksDB drops them only when further writes cause a
 * compaction. Until then, each scan of their range steps over their tombstones.  Thread-safe.
 */
public final class Tombstones {
  /** A scan that skips fewer tombstones spends most of its time on other work. */
  private static final long SKIPS_PER_SCAN_MIN = 100;

  // Skipping a tombstone costs about as much as rewriting a row. A range is rewritten when scans
  // have wasted the cost of that: at least a flush, and at most a few files on each level.
  private static final long REWRITE_ROWS_MIN = 200_000;
  private static final long REWRITE_ROWS_MAX = 5_000_000;

  private static final long ROWS_PER_TOMBSTONE = 5;

  /** The precision with which the ranges of slow scans are kept. */
  private static final int KEY_BYTES_MAX = 256;

  /** Beyond this number, neighbouring ranges are joined, although this includes the rows between them. */
  private static final int RANGES_MAX = 64;

  /** The slow scans, as disjoint ranges by their first keys. Guarded by this object. */
  private final NavigableMap<byte[], Skips> skips = new TreeMap<>(Arrays::compareUnsigned);

  private record Skips(RowRange range, long tombstones) {
    Skips plus(Skips other) {
      return new Skips(range.span(other.range), tombstones + other.tombstones);
    }
  }

  /** Returns the number of tombstones that all scans of the calling thread have stepped over. */
  public static long skippedByThread(Database database) {
    return database.db().getPerfContext().getInternalDeleteSkippedCount();
  }

  /** Records a finished scan, which has returned so many rows and skipped so many tombstones. Never blocks. */
  public void onScanned(RowRange range, long rows, long tombstones) {
    if (tombstones >= Math.max(SKIPS_PER_SCAN_MIN, rows) && range.fromKey().length > 0) {
      add(new Skips(range.widened(KEY_BYTES_MAX), tombstones));
    }
  }

  private synchronized void add(Skips scan) {
    Skips joined = scan;
    var before = skips.floorEntry(scan.range().toKey());
    while (before != null
        && (skips.size() >= RANGES_MAX
            || Arrays.compareUnsigned(before.getValue().range().toKey(), joined.range().fromKey())
                >= 0)) {
      joined = joined.plus(before.getValue());
      skips.remove(before.getKey());
      before = skips.lowerEntry(before.getKey());
    }
    if (skips.size() >= RANGES_MAX) {
      joined = joined.plus(skips.pollFirstEntry().getValue());
    }
    skips.put(joined.range().fromKey(), joined);
  }

  /**
   * Returns the ranges to rewrite now, and forgets their scans: everything if a fifth of the rows are tombstones, and otherwise the ranges of
   * slow scans.
   *
   * @param rows the rows of the column family, including its tombstones
   * @param tombstonesMin fewer tombstones don't justify a rewrite of everything
   */
  public synchronized List<RowRange> takeRanges(long rows, long tombstones, long tombstonesMin) {
    if (tombstones * ROWS_PER_TOMBSTONE >= rows && tombstones >= tombstonesMin) {
      skips.clear();
      return List.of(RowRange.ALL);
    }
    long cost = Math.min(REWRITE_ROWS_MAX, REWRITE_ROWS_MIN + rows);
    List<RowRange> ranges =
        skips.values().stream()
            .filter(wasted -> wasted.tombstones() >= cost)
            .map(Skips::range)
            .toList();
    ranges.forEach(range -> skips.remove(range.fromKey()));
    return ranges;
  }
}
