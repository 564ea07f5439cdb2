package io.balsa.kv.state.store;

import io.balsa.kv.state.store.OrderedReader.Direction;
import java.util.Arrays;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Puts and deletions for one atomic write. Only the last write to a key takes effect. Not thread-safe. */
public final class StoreWrites {
  /** Marks a deletion; compared by identity. */
  private static final byte[] DELETED = new byte[0];

  /** The heap size of a row without its bytes: a tree node and the headers of two arrays. */
  public static final int ROW_OVERHEAD_BYTES = 80;

  private final NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
  private long bytes;

  public void put(byte[] key, byte[] value) {
    rows.put(key, value);
    bytes += ROW_OVERHEAD_BYTES + key.length + value.length;
  }

  public void delete(byte[] key) {
    put(key, DELETED);
  }

  /** An upper bound for the heap size of the writes: a row that was written twice counts twice. */
  public long bytes() {
    return bytes;
  }

  /** Returns the write to a key: a value or a deletion (see {@link #isDeletion}); null if the key has none. */
  public byte @Nullable [] lookup(byte[] key) {
    return rows.get(key);
  }

  public static boolean isDeletion(byte[] write) {
    return write == DELETED;
  }

  /** Returns a live view of the writes to keys from {@code fromKey} (inclusive) to {@code toKey} (exclusive). */
  public SortedMap<byte[], byte[]> between(byte[] fromKey, byte[] toKey, Direction direction) {
    if (Arrays.compareUnsigned(fromKey, toKey) >= 0) {
      return Collections.emptySortedMap();
    }
    NavigableMap<byte[], byte[]> part = rows.subMap(fromKey, true, toKey, false);
    return direction == Direction.UP ? part : part.descendingMap();
  }

  /** All writes, ordered by key. */
  public SortedMap<byte[], byte[]> all() {
    return rows;
  }

  public boolean isEmpty() {
    return rows.isEmpty();
  }
}
