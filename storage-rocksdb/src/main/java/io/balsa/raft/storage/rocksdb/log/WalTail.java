package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Examines a write-ahead log that RocksDB can't replay completely. Distinguishes a torn write, which may be truncated,
 * from damage. Read-only. Used by one thread before the database is opened.
 */
final class WalTail {
  /*
   * A torn write is an incomplete record in the newest file, without any intact record after it. RocksDB may mistake
   * damage for a torn write and drop the records after it. This class therefore searches for an intact record after the
   * broken one; if there is one, the log is damaged. The file alone can't show whether the broken record was once
   * complete and acknowledged. The WriteMark shows that.
   */
  private WalTail() {}

  /** Returns a description of the bytes to truncate. Throws {@link StorageException} if the log is damaged. */
  static String check(Path directory) {
    try {
      List<Path> files = walFiles(directory);
      String cut = "nothing";
      for (int i = 0; i < files.size(); i++) {
        try (RocksRecordFile wal = new RocksRecordFile(files.get(i))) {
          Optional<Long> torn = wal.firstBroken();
          if (torn.isPresent()) {
            requireTorn(wal, torn.get(), i == files.size() - 1);
            cut = (wal.size() - torn.get()) + " bytes of " + wal.name();
          }
        }
      }
      return cut;
    } catch (IOException e) {
      throw new StorageException("can't read the write-ahead log in " + directory + ": " + e, e);
    }
  }

  static List<Path> walFiles(Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(directory, "*.log")) {
      found.forEach(files::add);
    }
    files.sort(Comparator.comparing(path -> path.getFileName().toString()));
    return files;
  }

  private static void requireTorn(RocksRecordFile wal, long broken, boolean newestFile)
      throws IOException {
    if (!newestFile) {
      throw wal.damaged(broken, "and a newer file follows");
    }
    for (long at = broken + 1; at < wal.size(); at++) {
      if (wal.isWhole(at)) {
        throw wal.damaged(broken, "and an intact record follows at offset " + at);
      }
    }
  }
}
