package io.balsa.kv.state.store;

import java.nio.file.Path;

/**
 * Opens and creates the ordered stores in directories. Thread-safe. The methods block, and throw a
 * {@link io.balsa.raft.model.StorageException} if a directory is unusable, damaged, or in use.
 */
public interface StoreFactory {
  /** Opens the store in a directory. Creates the store if the directory contains none. */
  OrderedStore open(Path dir, RocksSettings settings);

  /** Returns whether the directory contains a store, which may be incomplete. */
  boolean exists(Path dir);
}
