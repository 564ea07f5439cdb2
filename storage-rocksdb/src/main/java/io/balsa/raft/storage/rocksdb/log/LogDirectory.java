package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import io.balsa.raft.file.format.StoreFormatFile;
import io.balsa.raft.lifecycle.VersionStamp;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * The directory of the database. If the files of a database are missing, RocksDB can create an empty database, but the
 * node would then forget its votes. The {@link StoreFormatFile} therefore distinguishes a new directory from a damaged one.
 */
final class LogDirectory {
  private static final StoreFormatFile.Kind KIND = StoreFormatFile.Kind.ROCKSDB_LOG;
  static final int VERSION = KIND.format();

  /** Files that may exist in a new directory: those in the root of a file system, an incomplete format file, and former logs that a repair has set aside. */
  private static final Pattern HARMLESS =
      Pattern.compile("lost\\+found|store\\.new|.*\\.(damaged|kept)-\\d+");

  private final Path directory;
  private final StoreFormatFile formatFile;

  /** @throws StorageException if the directory is neither new nor a log of this format */
  LogDirectory(Disk disk, Path directory) {
    this.directory = directory;
    try {
      VersionStamp.requireSupported(disk, directory);
      disk.createDirectories(directory);
      boolean hasContent = !disk.list(directory).stream().allMatch(HARMLESS.asMatchPredicate());
      this.formatFile = StoreFormatFile.open(disk, directory, KIND, hasContent);
      disk.force(directory); // a crash may have followed the creation before it was durable
    } catch (IOException e) {
      throw new StorageException("can't use " + directory + " for a log: " + e, e);
    }
  }

  /** Returns whether the database must still be created. */
  boolean isNew() {
    return formatFile.isNew();
  }

  /** Records that the database is durable. From then on, a missing database is reported as damage. */
  void created() {
    FileCalls.run("finish creating the log in", directory, formatFile::markCreated);
  }
}
