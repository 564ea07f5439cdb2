package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Follows RocksDB's current write-ahead log file. Its name always ends in {@code .log}, so jobs that clean up text logs delete it.
 * Each new file therefore gets one of the {@link WalLinks}. Not thread-safe.
 */
final class WalGuard {
  /** The size of a deleted file. It is less than that of any file that exists. */
  private static final long MISSING = -1;

  private static final Comparator<Path> BY_NUMBER =
      Comparator.comparingInt((Path path) -> path.toString().length())
          .thenComparing(Path::toString);

  private final Disk disk = Disk.ofSystem();
  private final Path directory;
  private final LongSupplier oldestNeeded;
  private Path file;
  private long sizeBytes;

  /** @param oldestNeeded returns the number of the oldest file with rows that are in no table */
  WalGuard(Path directory, LongSupplier oldestNeeded) {
    this.directory = directory;
    this.oldestNeeded = oldestNeeded;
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
    newer.ifPresent(log -> new WalLinks(disk, directory).add(log, oldestNeeded.getAsLong()));
    sizeBytes = currentSize();
    return newer.isPresent() && sizeBytes != MISSING;
  }

  private long currentSize() {
    return FileCalls.call("look up", file, () -> disk.stat(file))
        .map(Disk.Stat::sizeBytes)
        .orElse(MISSING);
  }
}
