package io.balsa.kv.state.store;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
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

  /**
   * Creates a store from the files of a {@link StoreBackup}.
   *
   * @throws IOException if the directory already contains a store or the files can't be written; the caller must then
   *     delete the directory
   */
  void create(Path dir, FilesWriter writer) throws IOException;

  /** Writes the files of a backup into an empty directory, and makes them durable. */
  @FunctionalInterface
  interface FilesWriter {
    void writeFiles(Disk disk, Path database) throws IOException;
  }
}
