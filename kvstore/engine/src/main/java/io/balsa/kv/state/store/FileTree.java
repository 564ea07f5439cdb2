package io.balsa.kv.state.store;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;

/** Operations on directory trees. Stateless. */
public final class FileTree {
  private FileTree() {}

  /** Deletes a directory tree; does nothing if it doesn't exist. */
  public static void delete(Path root) throws IOException {
    Disk.ofSystem().deleteAll(root);
  }
}
