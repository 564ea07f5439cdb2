package io.balsa.kv.state.store;

import java.util.Arrays;

/** The rows from {@code fromKey} (inclusive) to {@code toKey} (exclusive). The arrays must not be changed. */
public record RowRange(byte[] fromKey, byte[] toKey) {
  /** The rows of all tables. */
  public static final RowRange ALL = new RowRange(new byte[] {0}, new byte[] {-1});

  /** Returns the smallest range that contains both ranges. */
  RowRange span(RowRange other) {
    return new RowRange(
        Arrays.compareUnsigned(fromKey, other.fromKey) <= 0 ? fromKey : other.fromKey,
        Arrays.compareUnsigned(toKey, other.toKey) >= 0 ? toKey : other.toKey);
  }
}
