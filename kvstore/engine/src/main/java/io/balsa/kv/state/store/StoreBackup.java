package io.balsa.kv.state.store;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** A backup as a set of immutable files. It occupies disk space until it is closed. Not thread-safe. */
public interface StoreBackup extends AutoCloseable {

  /** The files, ordered by name. */
  List<Part> parts();

  /** Deletes the files; throws {@link io.balsa.raft.model.StorageException} if that fails. Idempotent. */
  @Override
  void close();

  /** A file of the backup. Its name consists of letters, digits, dots, dashes and underscores. */
  record Part(String name, long bytes, Content content) {}

  @FunctionalInterface
  interface Content {
    /** Opens the file for reading. The caller must close the stream. */
    InputStream open() throws IOException;
  }
}
