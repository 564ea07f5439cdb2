package io.balsa.raft.storage.rocksdb.database;

import java.util.Arrays;

/** The rows from {@code fromKey} (inclusive) to {@code toKey} (exclusive). The arrays must not be changed. */
public record RowRange(byte[] fromKey, byte[] toKey) {
  /** The rows of all tables. */
  public static final RowRange ALL = new RowRange(new byte[] {0}, new byte[] {-1});

  /** Returns a range that contains this one, and whose keys have at most this length. */
  RowRange widened(int keyBytesMax) {
    byte[] from = Arrays.copyOf(fromKey, Math.min(fromKey.length, keyBytesMax));
    if (toKey.length <= keyBytesMax) {
      return new RowRange(from, toKey);
    }
    int last = keyBytesMax - 1;
    // Skips trailing 0xff bytes. The loop ends, because no table has the prefix 0xff.
    while (toKey[last] == (byte) 0xff) {
      last--;
    }
    byte[] to = Arrays.copyOf(toKey, last + 1);
    to[last]++;
    return new RowRange(from, to);
  }

  /** Returns the smallest range that contains both ranges. */
  RowRange span(RowRange other) {
    return new RowRange(
        Arrays.compareUnsigned(fromKey, other.fromKey) <= 0 ? fromKey : other.fromKey,
        Arrays.compareUnsigned(toKey, other.toKey) >= 0 ? toKey : other.toKey);
  }
}
