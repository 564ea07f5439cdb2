package io.balsa.raft.file.format;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Detects that another program has deleted, moved, replaced or truncated an open file. Writes and flushes of such a file still succeed,
 * but the next start doesn't find them. A check needs no file descriptor. Immutable.
 */
public final class FileGuard {
  private final Disk disk;
  private final Path path;
  private final Object key;
  private final long sizeBytesMin;

  private FileGuard(Disk disk, Path path, Object key, long sizeBytesMin) {
    this.disk = disk;
    this.path = path;
    this.key = key;
    this.sizeBytesMin = sizeBytesMin;
  }

  /**
   * Records the identity and size of a file that never shrinks, for later checks. The caller keeps the file open, because some
   * file systems give closed files new inode numbers.
   */
  public static FileGuard of(Disk disk, Path path) {
    Disk.Stat stat = stat(disk, path).orElseThrow(() -> missing(path));
    return new FileGuard(disk, path, stat.key(), stat.sizeBytes());
  }

  /** Throws a {@link DataCorruptionException} unless the path still names the guarded file. */
  public void check() {
    Disk.Stat now = stat(disk, path).orElseThrow(() -> missing(path));
    if (!now.key().equals(key)) {
      throw changed(path, "replaced");
    } else if (now.sizeBytes() < sizeBytesMin) {
      throw changed(path, "truncated");
    }
  }

  /** Throws a {@link DataCorruptionException} if a file, which needn't be open, doesn't exist. */
  public static void checkExists(Disk disk, Path path) {
    if (stat(disk, path).isEmpty()) {
      throw missing(path);
    }
  }

  private static Optional<Disk.Stat> stat(Disk disk, Path path) {
    return FileCalls.call("look up", path, () -> disk.stat(path));
  }

  public static DataCorruptionException missing(Path path) {
    return changed(path, "deleted or moved");
  }

  /** @param how a participle, such as "replaced" */
  public static DataCorruptionException changed(Path path, String how) {
    return new DataCorruptionException(
        "%s was %s while it was in use. Exclude the directory from cleanup jobs, and stop the node before you move or restore its files"
            .formatted(path, how));
  }
}
