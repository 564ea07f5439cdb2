package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;

/**
 * Follows RocksDB's current write-ahead log file. Its name always ends in {@code .log}, so jobs that clean up text logs delete it.
 * Not thread-safe.
 */
final class WalGuard {
  /** The size of a deleted file. It is less than that of any file that exists. */
  private static final long MISSING = -1;

  private static final Comparator<Path> BY_NUMBER =
      Comparator.comparingInt((Path path) -> path.toString().length())
          .thenComparing(Path::toString);

  private final Disk disk = Disk.ofSystem();
  private final Path directory;
  private Path file;
  private long sizeBytes;

  WalGuard(Path directory) {
    this.directory = directory;
    this.file = directory.resolve("0.log"); // precedes all of RocksDB's files
    followNewest();
  }

  /** Returns whether the write that has just completed is in a file of the directory. Must be called after each write. */
  boolean hasLastWrite() {
    long before = sizeBytes;
    sizeBytes = currentSize();
    return sizeBytes > before || followNewest();
  }

  /** Returns whether the file is as the last write left it, or RocksDB has begun another one. */
  boolean isUnchanged() {
    return currentSize() == sizeBytes || followNewest();
  }

  /** Switches to the newest write-ahead log file, and returns whether RocksDB has begun a newer one. */
  boolean followNewest() {
    Optional<Path> newer =
        FileCalls.call("list", directory, () -> WalTail.walFiles(directory)).stream()
            .filter(path -> BY_NUMBER.compare(path, file) > 0)
            .max(BY_NUMBER);
    file = newer.orElse(file);
    sizeBytes = currentSize();
    return newer.isPresent();
  }

  private long currentSize() {
    return FileCalls.call("look up", file, () -> disk.stat(file))
        .map(Disk.Stat::sizeBytes)
        .orElse(MISSING);
  }
}
