package io.balsa.raft.storage.rocksdb.database;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides when the deleted rows of a column family are worth a rewrite. RocksDB drops them only when further writes cause a
 * compaction. Until then, each scan of their range steps over their tombstones. A key's first byte names its table. Thread-safe.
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

  /** The slow scans of each table. */
  private final Map<Byte, Skips> skips = new ConcurrentHashMap<>();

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
      skips.merge(
          range.fromKey()[0], new Skips(range.widened(KEY_BYTES_MAX), tombstones), Skips::plus);
    }
  }

  /**
   * Returns the ranges to rewrite now, and forgets their scans: everything if a fifth of the rows are tombstones, and otherwise the ranges of
   * slow scans.
   *
   * @param rows the rows of the column family, including its tombstones
   * @param tombstonesMin fewer tombstones don't justify a rewrite of everything
   */
  public List<RowRange> takeRanges(long rows, long tombstones, long tombstonesMin) {
    if (tombstones * ROWS_PER_TOMBSTONE >= rows && tombstones >= tombstonesMin) {
      skips.clear();
      return List.of(RowRange.ALL);
    }
    long cost = Math.min(REWRITE_ROWS_MAX, REWRITE_ROWS_MIN + rows);
    List<RowRange> ranges = new ArrayList<>();
    skips.forEach(
        (table, wasted) -> {
          if (wasted.tombstones() >= cost) {
            skips.remove(table);
            ranges.add(wasted.range());
          }
        });
    return ranges;
  }
}
