package io.balsa.raft.storage.rocksdb.database;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the deleted rows of a column family are worth a rewrite. RocksDB drops them only when further writes cause a
 * compaction. Until then, each scan of their range steps over their tombstones. Thread-safe.
 */
public final class Tombstones {
  /** A scan counts as slow only if it skips at least this many tombstones. With fewer, it spends most of its time on other work. */
  private static final long SKIPS_PER_SCAN_MIN = 100;

  // The bounds for the estimated cost of rewriting a range, in rows: at least a flush, and at most
  // a few files on each level. A range is rewritten once its scans have skipped that many
  // tombstones, because skipping one costs about as much as rewriting a row.
  private static final long REWRITE_ROWS_MIN = 200_000;
  private static final long REWRITE_ROWS_MAX = 5_000_000;

  private static final long ROWS_PER_TOMBSTONE = 5;

  /** The bounds of a slow scan's range are shortened to this length. */
  private static final int KEY_BYTES_MAX = 256;

  private static final int RANGES_MAX = 64;

  /** The key ranges in which scans have skipped many tombstones: disjoint, and by their first keys. Guarded by this object. */
  private final NavigableMap<byte[], Skips> skips = new TreeMap<>(Arrays::compareUnsigned);

  /** One range that covers all slow scans for which {@link #skips} had no room. Guarded by this object. */
  private @Nullable Skips overflow;

  /**
   * The total number of tombstones that slow scans have skipped. It serves as a logical clock for evicting ranges that are no
   * longer scanned. Guarded by this object.
   */
  private long clock;

  private record Skips(RowRange range, long tombstones, long scannedAt) {
    Skips plus(Skips earlier) {
      return new Skips(range.span(earlier.range), tombstones + earlier.tombstones, scannedAt);
    }
  }

  /** Returns the number of tombstones that all scans of the calling thread have stepped over. */
  public static long skippedByThread(Database database) {
    return database.db().getPerfContext().getInternalDeleteSkippedCount();
  }

  /** Records a finished scan, which has returned so many rows and skipped so many tombstones. Never blocks. */
  public void onScanned(RowRange range, long rows, long tombstones) {
    if (tombstones >= Math.max(SKIPS_PER_SCAN_MIN, rows) && range.fromKey().length > 0) {
      add(range.widened(KEY_BYTES_MAX), tombstones);
    }
  }

  private synchronized void add(RowRange range, long tombstones) {
    clock += tombstones;
    Skips joined = new Skips(range, tombstones, clock);
    var before = skips.floorEntry(range.toKey());
    while (before != null
        && Arrays.compareUnsigned(before.getValue().range().toKey(), joined.range().fromKey())
            >= 0) {
      joined = joined.plus(before.getValue());
      skips.remove(before.getKey());
      before = skips.lowerEntry(before.getKey());
    }
    if (skips.size() < RANGES_MAX) {
      skips.put(joined.range().fromKey(), joined);
    } else {
      overflow = overflow == null ? joined : joined.plus(overflow);
    }
  }

  /**
   * Returns the ranges to rewrite now, and forgets their scans: everything if a fifth of the rows are tombstones, and otherwise the ranges of
   * slow scans. Also forgets the ranges that are no longer scanned, or no longer slow.
   *
   * @param rows the rows of the column family, including its tombstones
   * @param tombstonesMin fewer tombstones don't justify a rewrite of everything
   */
  public synchronized List<RowRange> takeRanges(long rows, long tombstones, long tombstonesMin) {
    if (tombstones * ROWS_PER_TOMBSTONE >= rows && tombstones >= tombstonesMin) {
      skips.clear();
      overflow = null;
      return List.of(RowRange.ALL);
    }
    long cost = Math.min(REWRITE_ROWS_MAX, REWRITE_ROWS_MIN + rows);
    List<RowRange> ranges = new ArrayList<>();
    skips.values().stream()
        .filter(wasted -> wasted.tombstones() >= cost)
        .forEach(wasted -> ranges.add(wasted.range()));
    // Evicts the ranges that weren't scanned recently. Ranges that are scanned round-robin stay,
    // because one pass over all of them skips each tombstone at most once.
    long staleAt = clock - cost - tombstones;
    skips.values().removeIf(wasted -> wasted.tombstones() >= cost || wasted.scannedAt() <= staleAt);
    // The overflow range also covers the rows between its scans, so rewriting it may cost as much
    // as rewriting all rows.
    if (overflow != null && overflow.tombstones() >= REWRITE_ROWS_MIN + rows) {
      ranges.add(overflow.range());
      overflow = null;
    } else if (overflow != null && overflow.scannedAt() <= staleAt) {
      overflow = null;
    }
    return ranges;
  }
}
