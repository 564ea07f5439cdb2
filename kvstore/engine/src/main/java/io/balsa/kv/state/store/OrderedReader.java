package io.balsa.kv.state.store;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads rows that are ordered by their keys as unsigned bytes. Returned arrays are shared and must not be modified. */
public interface OrderedReader {

  /** Returns a row's value; null if there is no such row. */
  byte @Nullable [] get(byte[] key);

  /** Returns up to {@code bytesMax} bytes from the start of a row's value; null if there is no such row. */
  default byte @Nullable [] getValuePrefix(byte[] key, int bytesMax) {
    byte[] value = get(key);
    return value == null || value.length <= bytesMax ? value : Arrays.copyOf(value, bytesMax);
  }

  /** Like {@link #get}, for a row that probably won't be read again. Adds nothing to the store's cache. */
  default byte @Nullable [] uncachedGet(byte[] key) {
    return get(key);
  }

  /** Iterates over the rows from {@code fromKey} (inclusive) to {@code toKey} (exclusive), ascending or descending. */
  StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction);

  /** Like {@link #cursor}, ascending, for scans that would evict more useful rows from the store's cache. */
  default StoreCursor uncachedCursor(byte[] fromKey, byte[] toKey) {
    return cursor(fromKey, toKey, Direction.UP);
  }

  /** Returns null if this reader doesn't support read-ahead. */
  default @Nullable Prefetcher prefetcher() {
    return null;
  }

  /** Counts the rows from {@code fromKey} (inclusive) to {@code toKey} (exclusive) by reading them. */
  default long count(byte[] fromKey, byte[] toKey) {
    long count = 0;
    try (StoreCursor cursor = cursor(fromKey, toKey, Direction.UP)) {
      while (cursor.next()) {
        count++;
      }
    }
    return count;
  }

  /** The direction of a cursor: ascending or descending. */
  enum Direction {
    UP,
    DOWN
  }
}
