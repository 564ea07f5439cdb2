package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.Internal;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Validates the write-ahead log and the MANIFEST before RocksDB opens the database, because RocksDB 11.8 hangs on some
 * damaged files. Every record must be intact, or look like a torn write. Stateless.
 */
@Internal
public final class UnreadableRecords {
  private static final int NAME_BYTES_MAX = 100;

  private UnreadableRecords() {}

  /** Throws {@link StorageException} with the file and offset of an invalid record. A missing directory is valid. */
  public static void refuse(Path directory) {
    if (Files.notExists(directory)) {
      return;
    }
    try {
      List<Path> files = new ArrayList<>(WalTail.walFiles(directory));
      manifest(directory).ifPresent(files::add);
      for (Path path : files) {
        try (RocksRecordFile file = new RocksRecordFile(path)) {
          Optional<Long> broken = file.firstBroken();
          if (broken.isPresent() && !file.mayBeTorn(broken.get())) {
            throw file.damaged(broken.get(), "and its header is invalid");
          }
        }
      }
    } catch (IOException e) {
      throw new StorageException("can't read " + directory + ": " + e, e);
    }
  }

  /** Returns the current MANIFEST, or empty if there is none. RocksDB itself reports a missing MANIFEST. */
  private static Optional<Path> manifest(Path directory) throws IOException {
    Path current = directory.resolve("CURRENT");
    if (Files.notExists(current) || Files.size(current) > NAME_BYTES_MAX) {
      return Optional.empty();
    }
    String name = Files.readString(current, StandardCharsets.ISO_8859_1).strip();
    return name.matches("MANIFEST-\\d+")
        ? Optional.of(directory.resolve(name)).filter(Files::exists)
        : Optional.empty();
  }
}
