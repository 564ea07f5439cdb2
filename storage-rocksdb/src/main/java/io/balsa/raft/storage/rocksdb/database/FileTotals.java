package io.balsa.raft.storage.rocksdb.database;

import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The statistics of a column family's SST files, summed over all files.
 *
 * @param version changes whenever the column family's files do
 */
public record FileTotals(
    long version, long rows, long tombstones, long keyBytes, long valueBytes, long fileBytes) {
  static FileTotals read(RocksDB db, ColumnFamilyHandle column, long version)
      throws RocksDBException {
    Map<String, String> sums = db.getMapProperty(column, "rocksdb.aggregated-table-properties");
    ToLongFunction<String> sum =
        name -> Long.parseLong(Objects.requireNonNull(sums.get(name), name));
    return new FileTotals(
        version,
        sum.applyAsLong("num_entries"),
        sum.applyAsLong("num_deletions"),
        sum.applyAsLong("raw_key_size"),
        sum.applyAsLong("raw_value_size"),
        sum.applyAsLong("data_size"));
  }
}
