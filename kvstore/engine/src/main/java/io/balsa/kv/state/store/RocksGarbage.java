package io.balsa.kv.state.store;

import io.balsa.raft.storage.rocksdb.database.Database;
import io.balsa.raft.storage.rocksdb.database.FileTotals;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import io.balsa.raft.storage.rocksdb.database.Tombstones;
import io.balsa.raft.storage.rocksdb.log.RocksFailures;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Range;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/**
 * Measures the deleted rows that a database still contains. RocksDB drops them only when further writes cause a compaction. Until then,
 * they occupy space, and each scan of their range steps over their tombstones. Thread-safe.
 */
final class RocksGarbage {
  // While the files are small, fewer tombstones than this cause no rewrite, unless they slow down
  // scans.
  private static final long TOMBSTONES_MIN = 20_000;
  private static final long FILE_BYTES_MIN = 16 << 20;

  private final Database database;
  private final ColumnFamilies columns;

  private final Tombstones policy = new Tombstones();

  RocksGarbage(Database database, ColumnFamilies columns) {
    this.database = database;
    this.columns = columns;
  }

  /** Records a finished scan. Never blocks. */
  void onScanned(ColumnFamilies.ColumnRange range, long rows, long tombstones) {
    if (range.column() == columns.general()) {
      policy.onScanned(new RowRange(range.fromKey(), range.toKey()), rows, tombstones);
    }
  }

  /** Returns the ranges that have so many tombstones that a rewrite pays off; see {@link OrderedStore#takeTombstoneRanges}. */
  List<RowRange> takeTombstoneRanges() {
    ColumnFamilyHandle general = columns.general();
    FileTotals files = database.fileTotals(general);
    long rows = files.rows() + property(general, "rocksdb.num-entries-active-mem-table");
    long tombstones =
        files.tombstones() + property(general, "rocksdb.num-deletes-active-mem-table");
    long tombstonesMin = files.fileBytes() >= FILE_BYTES_MIN ? 0 : TOMBSTONES_MIN;
    return policy.takeRanges(rows, tombstones, tombstonesMin).stream()
        .flatMap(range -> columns.split(range.fromKey(), range.toKey()).stream())
        .filter(part -> part.column() == general)
        .map(part -> new RowRange(part.fromKey(), part.toKey()))
        .toList();
  }

  /**
   * Returns the uncompressed size of the append-only table's values, including deleted ones that aren't reclaimed yet. Rows in
   * memtables count with their overhead.
   */
  long appendOnlyBytes() {
    return database.fileTotals(columns.appendOnly()).valueBytes()
        + property(columns.appendOnly(), "rocksdb.cur-size-all-mem-tables");
  }

  /**
   * Estimates the disk space of these rows without long values, for {@link OrderedStore#keyBytes}. Takes the lower of two bounds:
   * the compressed rows, and all uncompressed keys.
   */
  long keyBytes(List<RowRange> ranges) {
    ColumnFamilyHandle general = columns.general();
    long unflushedRows =
        property(general, "rocksdb.num-entries-active-mem-table")
            + property(general, "rocksdb.num-entries-imm-mem-tables");
    long unflushedBytes = property(general, "rocksdb.cur-size-all-mem-tables");
    FileTotals files = database.fileTotals(general);
    long flushed = Math.min(ranges.stream().mapToLong(this::fileBytes).sum(), files.keyBytes());
    // The rows in memtables are assumed to resemble those in files.
    return flushed + Math.min(unflushedBytes, flushed / Math.max(1, files.rows()) * unflushedRows);
  }

  private long fileBytes(RowRange range) {
    try (Slice from = new Slice(range.fromKey());
        Slice to = new Slice(range.toKey())) {
      return database.db()
          .getApproximateSizes(
              columns.general(), List.of(new Range(from, to)), SizeApproximationFlag.INCLUDE_FILES)[
          0];
    }
  }

  private long property(ColumnFamilyHandle column, String name) {
    try {
      return database.db().getLongProperty(column, name);
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't read the property " + name, e);
    }
  }
}
