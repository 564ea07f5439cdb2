package io.balsa.kv.state.range;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers, for the latest lists in pages, how many keys remain after some of their rows. Each page contains the number of
 * all remaining keys. Without these counts, the cost of a list would grow with the square of its length. The counts of a
 * revision never change, so writes don't affect them. Thread-safe.
 */
final class RemainingCounts {
  static final long UNKNOWN = -1;

  private static final int LISTS_MAX = 8;

  /** The minimum number of keys between two remembered rows. */
  private static final int DISTANCE_MIN = 256;

  /**
   * Two remembered rows are at least the number of keys counted so far, divided by this number, apart. A million keys then need
   * about 600 rows.
   */
  private static final int DISTANCE_DIVISOR = 128;

  private static final int ROW_BYTES_MAX = 256;

  /** The oldest list comes first. Guarded by {@code this}. */
  private final Map<ListId, Checkpoints> lists = new LinkedHashMap<>();

  /** Identifies the pages of one list: they differ only in their first key. */
  record ListId(long revision, ByteString end) {}

  /** The counts of one list. Not thread-safe, and immutable after {@link #add}. */
  static final class Checkpoints {
    /** The number of keys before each row. */
    private final NavigableMap<byte[], Long> before = new TreeMap<>(Arrays::compareUnsigned);

    private long lastCount;
    private long total;

    /**
     * Remembers the number of keys before a row, unless the row is too long or too close to the last remembered one. Must be
     * called in ascending order.
     */
    void offer(byte[] row, long count) {
      long distance = Math.max(DISTANCE_MIN, count / DISTANCE_DIVISOR);
      if (count - lastCount >= distance && row.length <= ROW_BYTES_MAX) {
        before.put(row, count);
        lastCount = count;
      }
    }

    /** Returns the number of keys from this row on; -1 if it isn't known. */
    long remainingFrom(byte[] row) {
      Long count = before.get(row);
      return count == null ? UNKNOWN : total - count;
    }
  }

  synchronized @Nullable Checkpoints get(ListId list) {
    return lists.get(list);
  }

  /** Remembers the checkpoints of a count that has reached the end of the range. */
  void add(ListId list, Checkpoints checkpoints, long total) {
    if (checkpoints.before.isEmpty() || list.end().size() > ROW_BYTES_MAX) {
      return;
    }
    checkpoints.total = total;
    // A copy, because the key may be part of a large request.
    ListId copy =
        new ListId(list.revision(), ByteString.copyFrom(list.end().asReadOnlyByteBuffer()));
    synchronized (this) {
      lists.put(copy, checkpoints);
      if (lists.size() > LISTS_MAX) {
        lists.remove(lists.keySet().iterator().next());
      }
    }
  }
}
