package io.balsa.kv.server.directory;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.Predicate;

/** Copies and flushes a file, or a directory with its content. Stateless; the methods block. */
public final class FileTrees {
  private static final int COPY_BYTES = 128 << 10;

  private FileTrees() {}

  /**
   * Copies what {@link DirectoryRepair#listData} lists; nothing if the source is missing.
   *
   * @param mayLink accepts the names of files that may be shared by a hard link, because nothing changes them
   */
  public static void copy(Disk disk, Path from, Path to, Predicate<String> mayLink)
      throws IOException {
    if (disk.isDirectory(from)) {
      disk.createDirectories(to);
      for (String name : DirectoryRepair.listData(disk, from)) {
        if (!mayLink.test(name) || !disk.tryLink(from.resolve(name), to.resolve(name))) {
          copy(disk, from.resolve(name), to.resolve(name), mayLink);
        }
      }
    } else if (disk.exists(from)) {
      // Copy the bytes, because a file copy would also copy read-only permissions.
      try (Disk.File in = disk.open(from, Disk.Access.READ);
          Disk.File out = disk.open(to, Disk.Access.CREATE)) {
        ByteBuffer part = ByteBuffer.allocate(COPY_BYTES);
        for (long offset = 0; in.read(part.clear(), offset) >= 0; offset += part.limit()) {
          out.writeFully(part.flip(), offset);
        }
      }
    }
  }

  static void force(Disk disk, Path path) throws IOException {
    if (disk.isDirectory(path)) {
      for (String name : disk.list(path)) {
        force(disk, path.resolve(name));
      }
      disk.force(path);
    } else {
      try (Disk.File file = disk.open(path, Disk.Access.READ)) {
        file.force();
      }
    }
  }
}
