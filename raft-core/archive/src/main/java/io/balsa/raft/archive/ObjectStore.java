package io.balsa.raft.archive;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A flat store of named objects, such as a bucket of S3. Names consist of ASCII letters, digits, and {@code /_-}.
 * Thread-safe. Calls block, and should time out. Each call sees the effects of all completed calls.
 */
public interface ObjectStore {
  /** The size above which {@link #get} must throw an exception instead of allocating memory. */
  int BYTES_MAX = 256 << 20;

  /** Returns a store in a directory, which is created with the first object. All nodes must see the same files. */
  static ObjectStore directory(Path root) {
    return new DirectoryStore(Disk.ofSystem(), root.toAbsolutePath().normalize());
  }

  /** Creates or replaces an object, atomically and durably. A failed call may still take effect. */
  void put(String name, Bytes content) throws IOException;

  /** Returns an object, or empty if it doesn't exist. */
  Optional<Bytes> get(String name) throws IOException;

  /**
   * A part of a listing, which may be empty.
   *
   * @param next the token for the following page; empty at the end. A store without tokens uses the last name
   */
  record Page(List<String> names, String next) {}

  /**
   * Lists the names that have the prefix and follow {@code after}, in ascending order.
   *
   * @param token empty for the first page, and otherwise from the previous page of the same listing
   */
  Page list(String prefix, String after, String token) throws IOException;

  /** Deletes an object, if it exists. */
  void delete(String name) throws IOException;
}
