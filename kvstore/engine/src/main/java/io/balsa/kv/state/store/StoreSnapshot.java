package io.balsa.kv.state.store;

import java.util.SortedMap;

/**
 * The rows of a store at one point in time, readable on any thread until the last reference is released. A new snapshot
 * has one reference. Reading a released snapshot throws {@link IllegalStateException}.
 */
public interface StoreSnapshot extends OrderedReader, AutoCloseable {

  /**
   * Returns a reader that never waits for the disk: it throws a {@link DiskReadException} if a row isn't in
   * memory. It is valid as long as this snapshot.
   */
  default OrderedReader inMemory() {
    return this;
  }

  /** Adds a reference that must be released with {@link #close}. Returns false if the snapshot is already freed. */
  boolean tryRetain();

  /** Returns the total size of the stored values with these keys. Adds nothing to the store's cache. */
  default long valueBytes(SortedMap<byte[], ?> rows) {
    return rows.keySet().stream()
        .map(this::uncachedGet)
        .mapToLong(row -> row == null ? 0 : row.length)
        .sum();
  }

  /** Releases a reference, and frees the snapshot if no reference remains. */
  @Override
  void close();
}
