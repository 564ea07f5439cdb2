package io.balsa.kv.state.store;

import java.util.List;

/** Loads rows of the append-only table from the disk before they are read. Never changes the result of a read. */
public interface Prefetcher {
  /** Returns the clock by which a reader notices that it waits for the disk. The store can't tell the disk from the page cache. */
  long nanoTime();

  /** Loads rows faster than one read after another would. Blocks. */
  void load(List<byte[]> keys);
}
