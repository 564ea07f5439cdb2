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
  private static final int TABLES = 256;

  private final ColumnFamilyHandle general;
  private final ColumnFamilyHandle appendOnly;

  /** The column family by the first byte of a row's key; an empty key counts as 0. */
  private final ColumnFamilyHandle[] byTable = new ColumnFamilyHandle[TABLES];

  /** The keys at which a scan moves from one column family to another, in order. */
  private final List<byte[]> boundaries = new ArrayList<>();

  ColumnFamilies(
      ColumnFamilyHandle general, ColumnFamilyHandle appendOnly, RocksSettings settings) {

    this.general = general;
    this.appendOnly = appendOnly;
    Arrays.fill(byTable, general);
    byTable[settings.appendOnlyTable() & 0xff] = appendOnly;
    for (int table = 0; table < TABLES; table++) {
      if (table > 0 && byTable[table] != byTable[table - 1]) {
        boundaries.add(new byte[] {(byte) table});
      }
    }
  }

  /** A range of rows within one column family, from {@code fromKey} (inclusive) to {@code toKey} (exclusive). */
  record ColumnRange(ColumnFamilyHandle column, byte[] fromKey, byte[] toKey) {}

  private static int table(byte[] key) {
    return key.length == 0 ? 0 : key[0] & 0xff;
  }

  ColumnFamilyHandle of(byte[] key) {
    return byTable[table(key)];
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
