package io.balsa.kv.state.store;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Operations on directory trees. Stateless. */
public final class FileTree {
  private FileTree() {}

  /** Deletes a directory tree; does nothing if it doesn't exist. */
  public static void delete(Path root) throws IOException {
    Disk.ofSystem().deleteAll(root);
  }

  /** Syncs a file's contents or a directory's entries. */
  public static void force(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
