package io.balsa.kv.state.rows;

import io.balsa.kv.state.store.OrderedReader;

/** Rows that a command reads and changes. Confined to one thread. */
public interface WritableRows extends OrderedReader {

  void put(byte[] key, byte[] value);

  void delete(byte[] key);

  /** Adds an event to the history. */
  void putEvent(HistoryPosition position, EventRow event);

  /** Invariant: a cached version always equals the version in the rows. */
  VersionCache versionCache();
}
