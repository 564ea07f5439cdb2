package io.balsa.kv.state.store;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;

/** Operations on directory trees. Stateless. */
public final class FileTree {
  private FileTree() {}

  /** Deletes a directory tree; does nothing if it doesn't exist. */
  public static void delete(Path root) throws IOException {
    Disk.ofSystem().deleteAll(root);
  }

  /** Syncs all files and directories of a tree. The entry of the root in its parent directory isn't synced. */
  public static void force(Path root) throws IOException {
    try (Stream<Path> tree = Files.walk(root)) {
      for (Path path : tree.toList()) {
        forceOne(path);
      }
    }
  }

  /** Syncs a file's contents or a directory's entries. */
  static void forceOne(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
