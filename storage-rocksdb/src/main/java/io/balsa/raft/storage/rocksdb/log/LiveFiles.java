package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileGuard;
import io.balsa.raft.model.Internal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Checks that the files of an open database still exist. RocksDB keeps them open, and would miss them only at the next start. Thread-safe. */
@Internal
public final class LiveFiles {
  private final RocksDB db;
  private final Path directory;

  /** Guards the LOCK file. RocksDB never replaces this file, so a different one means that the whole directory was replaced. */
  private final FileGuard lock;

  public LiveFiles(RocksDB db) {
    this.db = db;
    this.directory = Path.of(db.getName());
    this.lock = FileGuard.of(Disk.ofSystem(), directory.resolve("LOCK"));
  }

  /** Throws a {@link io.balsa.raft.model.DataCorruptionException} if a file is missing. The database must be open. */
  public void check() {
    for (Path file : list()) {
      // A compaction may have deleted the file since it was listed.
      if (Files.notExists(file) && list().contains(file)) {
        throw FileGuard.missing(file);
      }
    }
    if (Files.exists(directory.resolve("LOCK"))) { // Its deletion alone loses no data.
      lock.check();
    }
  }

  private List<Path> list() {
    try {
      return db.getLiveFiles(false).files.stream()
          .filter(name -> !name.contains("OPTIONS")) // never read
          .map(name -> Path.of(db.getName(), name))
          .toList();
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't list the files of " + directory, e);
    }
  }
}
