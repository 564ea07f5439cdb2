package io.balsa.raft.driver;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A hash map with primitive {@code long} keys, which avoids an allocation per entry. Not thread-safe. */
final class LongMap<V> {
  /*
   * Open addressing with linear probing: a key is in its home slot or in the next free slot after it. Removal closes
   * the gap by moving later keys back towards their home slots. Long runs of occupied slots make searches slow, so
   * consecutive keys must not have consecutive home slots. Fibonacci hashing spreads consecutive keys over the table
   * (Knuth, volume 3, 6.4).
   */
  private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

  private static final int SLOTS_MIN = 4;

  private long[] keys = new long[SLOTS_MIN];

  /** The value in each slot, or null. The length is a power of two. At least half of the slots are free. */
  private @Nullable Object[] values = new @Nullable Object[SLOTS_MIN];

  private int size;

  boolean isEmpty() {
    return size == 0;
  }

  @Nullable V get(long key) {
    return valueAt(find(key));
  }

  void put(long key, V value) {
    int slot = find(key);
    if (values[slot] == null) {
      if (2 * (size + 1) > values.length) {
        grow();
        slot = find(key);
      }
      size++;
    }
    keys[slot] = key;
    values[slot] = value;
  }

  @Nullable V remove(long key) {
    int gap = find(key);
    V removed = valueAt(gap);
    if (removed == null) {
      return null;
    }
    size--;
    values[gap] = null;
    for (int slot = next(gap); values[slot] != null; slot = next(slot)) {
      // A key must not move to a slot before its home slot.
      int fromHome = (slot - home(keys[slot])) & (values.length - 1);
      int fromGap = (slot - gap) & (values.length - 1);
      if (fromHome >= fromGap) {
        keys[gap] = keys[slot];
        values[gap] = values[slot];
        values[slot] = null;
        gap = slot;
      }
    }
    return removed;
  }

  void clear() {
    Arrays.fill(values, null);
    size = 0;
  }

  /** Returns the slot that contains the key, or the free slot where the key must be inserted. */
  private int find(long key) {
    int slot = home(key);
    while (values[slot] != null && keys[slot] != key) {
      slot = next(slot);
    }
    return slot;
  }

  private int home(long key) {
    return (int) ((key * GOLDEN_RATIO) >>> (1 + Long.numberOfLeadingZeros(values.length)));
  }

  private int next(int slot) {
    return (slot + 1) & (values.length - 1);
  }

  @SuppressWarnings("unchecked") // only put() writes to the slots
  private @Nullable V valueAt(int slot) {
    return (V) values[slot];
  }

  private void grow() {
    long[] keysBefore = keys;
    @Nullable Object[] before = values;
    keys = new long[2 * before.length];
    values = new @Nullable Object[2 * before.length];
    for (int i = 0; i < before.length; i++) {
      if (before[i] != null) {
        int slot = find(keysBefore[i]);
        keys[slot] = keysBefore[i];
        values[slot] = before[i];
      }
    }
  }
}
