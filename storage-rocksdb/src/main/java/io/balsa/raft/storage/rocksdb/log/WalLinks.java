package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Gives each write-ahead log file {@code N.log} the second name {@code N.wal}, so that a job that deletes or rotates text logs can't take
 * its data away. RocksDB can't use another name itself. Does nothing on a file system without hard links. Blocks.
 */
record WalLinks(Disk disk, Path directory) {
  private static final String LOG = ".log";
  private static final String LINK = ".wal";

  /** Brings back the files that have vanished, or were replaced by empty ones. RocksDB skips those that it no longer needs. */
  void restore() {
    FileCalls.run(
        "restore the write-ahead log in",
        directory,
        () -> {
          for (String number : linkedNumbers()) {
            Path link = directory.resolve(number + LINK);
            Path log = directory.resolve(number + LOG);
            if (sizeOf(link) > sizeOf(log)) {
              disk.deleteAll(log);
              if (!disk.tryLink(link, log)) {
                disk.rename(link, log);
              }
              disk.force(directory);
            }
          }
        });
  }

  /** Durably links RocksDB's newest file, and deletes the links of the files before the oldest one that it needs. */
  void add(Path log, long oldestNeeded) {
    FileCalls.run(
        "link",
        log,
        () -> {
          for (String number : linkedNumbers()) {
            if (Long.parseLong(number) < oldestNeeded) {
              disk.deleteAll(directory.resolve(number + LINK));
            }
          }
          Path link = directory.resolve(String.valueOf(log.getFileName()).replace(LOG, LINK));
          var _ = disk.tryLink(log, link);
          disk.force(directory);
        });
  }

  private List<String> linkedNumbers() throws IOException {
    return disk.list(directory).stream()
        .filter(name -> name.matches("\\d{1,18}\\" + LINK))
        .map(name -> name.replace(LINK, ""))
        .toList();
  }

  /** Returns -1 for a missing file. */
  private long sizeOf(Path file) throws IOException {
    return disk.stat(file).map(Disk.Stat::sizeBytes).orElse(-1L);
  }
}
