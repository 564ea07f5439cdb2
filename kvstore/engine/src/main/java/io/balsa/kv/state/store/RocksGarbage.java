package io.balsa.kv.state.store;

import io.balsa.raft.storage.rocksdb.log.RocksFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/**
 * Measures the deleted rows that a database still contains. RocksDB drops them only when further writes cause a compaction. Until then,
 * they occupy space, and each scan of their range steps over their tombstones. Thread-safe.
 */
final class RocksGarbage {
  /** A scan that skips fewer tombstones spends most of its time on other work. */
  private static final long SKIPS_PER_SCAN_MIN = 100;

  // Skipping a tombstone costs about as much as rewriting a row. A range is rewritten when scans
  // have wasted the cost of that, which is
  // at least a flush, and at most the rewriting of a few files on each level.
  private static final long REWRITE_ROWS_MIN = 200_000;
  private static final long REWRITE_ROWS_MAX = 5_000_000;

  // Without scans, all tables are rewritten if a fifth of their rows are tombstones, unless these
  // are few and the files are small.
  private static final long ROWS_PER_TOMBSTONE = 5;
  private static final long TOMBSTONES_MIN = 20_000;
  private static final long FILE_BYTES_MIN = 16 << 20;

  /** The precision with which the ranges of slow scans are kept. */
  private static final int KEY_BYTES_MAX = 256;

  private final RocksDB db;
  private final ColumnFamilies columns;
  private final Map<ColumnFamilyHandle, FileTotals> totals = new ConcurrentHashMap<>();

  /** The slow scans of each table. */
  private final Map<Byte, Skips> skips = new ConcurrentHashMap<>();

  private record Skips(RowRange range, long tombstones) {
    Skips plus(Skips other) {
      return new Skips(range.span(other.range), tombstones + other.tombstones);
    }
  }

  /** @param version changes whenever the column family's files do */
  private record FileTotals(
      long version, long rows, long tombstones, long keyBytes, long valueBytes, long fileBytes) {}

  RocksGarbage(RocksDB db, ColumnFamilies columns) {
    this.db = db;
    this.columns = columns;
  }

  /** Records a finished scan. Never blocks. */
  void onScanned(ColumnFamilies.ColumnRange range, long rows, long tombstones) {
    if (tombstones >= Math.max(SKIPS_PER_SCAN_MIN, rows)
        && range.column() == columns.general()
        && range.fromKey().length > 0) {
      Skips scan =
          new Skips(
              new RowRange(range.fromKey(), range.toKey()).widened(KEY_BYTES_MAX), tombstones);
      skips.merge(range.fromKey()[0], scan, Skips::plus);
    }
  }

  /** See {@link OrderedStore#takeTombstoneRanges}. */
  List<RowRange> takeTombstoneRanges() {
    ColumnFamilyHandle general = columns.general();
    FileTotals files = files(general);
    long rows = files.rows() + property(general, "rocksdb.num-entries-active-mem-table");
    long tombstones =
        files.tombstones() + property(general, "rocksdb.num-deletes-active-mem-table");
    if (tombstones * ROWS_PER_TOMBSTONE >= rows
        && (tombstones >= TOMBSTONES_MIN || files.fileBytes() >= FILE_BYTES_MIN)) {
      skips.clear();
      return columns.split(RowRange.ALL.fromKey(), RowRange.ALL.toKey()).stream()
          .filter(part -> part.column() == general)
          .map(part -> new RowRange(part.fromKey(), part.toKey()))
          .toList();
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

  /** See {@link OrderedStore#appendOnlyBytes}. Rows in memtables count with their overhead. */
  long appendOnlyBytes() {
    return files(columns.appendOnly()).valueBytes()
        + property(columns.appendOnly(), "rocksdb.cur-size-all-mem-tables");
  }

  /** See {@link OrderedStore#keyBytes}. Takes the lower of two bounds: the compressed rows, and all uncompressed keys. */
  long keyBytes(List<RowRange> ranges) {
    ColumnFamilyHandle general = columns.general();
    long unflushedRows =
        property(general, "rocksdb.num-entries-active-mem-table")
            + property(general, "rocksdb.num-entries-imm-mem-tables");
    long unflushedBytes = property(general, "rocksdb.cur-size-all-mem-tables");
    FileTotals files = files(general);
    long flushed = Math.min(ranges.stream().mapToLong(this::fileBytes).sum(), files.keyBytes());
    // The rows in memtables are assumed to resemble those in files.
    return flushed + Math.min(unflushedBytes, flushed / Math.max(1, files.rows()) * unflushedRows);
  }

  private long fileBytes(RowRange range) {
    try (Slice from = new Slice(range.fromKey());
        Slice to = new Slice(range.toKey())) {
      return db.getApproximateSizes(
              columns.general(), List.of(new Range(from, to)), SizeApproximationFlag.INCLUDE_FILES)[
          0];
    }
  }

  private FileTotals files(ColumnFamilyHandle column) {
    long version = property(column, "rocksdb.current-super-version-number");
    FileTotals known = totals.get(column);
    if (known != null && known.version() == version) {
      return known;
    }
    try {
      Map<String, String> sums = db.getMapProperty(column, "rocksdb.aggregated-table-properties");
      ToLongFunction<String> sum =
          name -> Long.parseLong(Objects.requireNonNull(sums.get(name), name));
      FileTotals read =
          new FileTotals(
              version,
              sum.applyAsLong("num_entries"),
              sum.applyAsLong("num_deletions"),
              sum.applyAsLong("raw_key_size"),
              sum.applyAsLong("raw_value_size"),
              sum.applyAsLong("data_size"));
      totals.put(column, read);
      return read;
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't read the properties of the state's files", e);
    }
  }

  private long property(ColumnFamilyHandle column, String name) {
    try {
      return db.getLongProperty(column, name);
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't read the property " + name, e);
    }
  }
}
