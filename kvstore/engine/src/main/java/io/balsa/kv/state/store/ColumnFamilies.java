package io.balsa.kv.state.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;

/**
 * Assigns rows to the column families of a database: one table has a column family of its own, and all other tables
 * share the default one. Immutable.
 */
final class ColumnFamilies {

  private final ColumnFamilyHandle general;
  private final ColumnFamilyHandle appendOnly;

  private final byte appendOnlyTable;

  /** The keys at which a scan moves from one column family to another, in order. */
  private final List<byte[]> boundaries;

  ColumnFamilies(
      ColumnFamilyHandle general, ColumnFamilyHandle appendOnly, RocksSettings settings) {

    this.general = general;
    this.appendOnly = appendOnly;
    this.appendOnlyTable = settings.appendOnlyTable();
    this.boundaries =
        List.of(new byte[] {appendOnlyTable}, new byte[] {(byte) (appendOnlyTable + 1)});
  }

  /** A range of rows within one column family, from {@code fromKey} (inclusive) to {@code toKey} (exclusive). */
  record ColumnRange(ColumnFamilyHandle column, byte[] fromKey, byte[] toKey) {}

  ColumnFamilyHandle of(byte[] key) {
    return key.length > 0 && key[0] == appendOnlyTable ? appendOnly : general;
  }

  ColumnFamilyHandle general() {
    return general;
  }

  ColumnFamilyHandle appendOnly() {
    return appendOnly;
  }

  /** Divides a non-empty range into parts, in key order, so that each part is within one column family. */
  List<ColumnRange> split(byte[] fromKey, byte[] toKey) {
    List<ColumnRange> ranges = new ArrayList<>(1);
    byte[] from = fromKey;
    for (byte[] boundary : boundaries) {
      if (Arrays.compareUnsigned(from, boundary) < 0
          && Arrays.compareUnsigned(boundary, toKey) < 0) {
        ranges.add(new ColumnRange(of(from), from, boundary));
        from = boundary;
      }
    }
    ranges.add(new ColumnRange(of(from), from, toKey));
    return ranges;
  }
}
