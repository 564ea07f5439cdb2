package io.balsa.raft.spi;

import io.balsa.raft.model.Internal;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates files and directories for their owner alone, whatever the umask. On a file system without POSIX permissions, they
 * get its defaults. Thread-safe. Calls block, and flush nothing.
 */
@Internal
public final class PrivateFiles {
  private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");
  private static final Set<PosixFilePermission> DIRECTORY =
      PosixFilePermissions.fromString("rwx------");

  private PrivateFiles() {}

  /** Opens a file. A new file gets the mode 0600; an existing one keeps its mode. */
  public static FileChannel open(Path file, Set<? extends OpenOption> options) throws IOException {
    return FileChannel.open(file, options, attributes(file, FILE));
  }

  /** Creates a directory and its missing parents with the mode 0700, and returns it. Existing ones keep their modes. */
  public static Path createDirectories(Path directory) throws IOException {
    Files.createDirectories(directory, attributes(directory, DIRECTORY));
    return directory;
  }

  /**
   * Closes an existing directory to other users. This protects the files of native code, which follow the umask.
   *
   * @throws IOException if the directory is open to others, and this process doesn't own it
   */
  public static void restrict(Path directory) throws IOException {
    if (isPosix(directory) && !DIRECTORY.containsAll(Files.getPosixFilePermissions(directory))) {
      try {
        Files.setPosixFilePermissions(directory, DIRECTORY);
      } catch (IOException e) {
        throw new IOException(
            "can't close "
                + directory
                + " to other users; change its owner, or use a subdirectory: "
                + e.getMessage(),
            e);
      }
    }
  }

  private static FileAttribute<?>[] attributes(Path path, Set<PosixFilePermission> mode) {
    return isPosix(path)
        ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(mode)}
        : new FileAttribute<?>[0];
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
