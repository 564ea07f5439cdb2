package io.balsa.raft.storage.rocksdb;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.disk.DiskFile;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The directory of the database. Determines whether RocksDB may create or open a database in this directory. */
final class LogDirectory {
  /*
   * If the files of a database are missing, RocksDB can create an empty database, but the node would then forget its
   * votes. The file FORMAT therefore distinguishes a new directory from a damaged one:
   *
   *   files                          meaning                          action
   *   nothing, or no directory       new                              FORMAT.new is written, then
   *                                                                   the database created
   *   FORMAT.new, no FORMAT          interrupted creation:            the creation continues
   *                                  nothing was ever stored
   *   FORMAT                         existing log                     the database must exist
   *   either, with another version   written by another version       refused
   *   anything else                  foreign, or FORMAT was lost      refused
   *
   * FORMAT.new is renamed to FORMAT once the new database is durable. Two processes that create a log at the same time
   * write the same FORMAT.new, and RocksDB's lock admits only one of them.
   */
  /** Version 3 added the commit hint to the hard state. */
  static final int VERSION = 3;

  private static final Pattern FORMAT_TEXT =
      Pattern.compile("balsa rocksdb log, format (\\d{1,9})\n");
  private static final int FORMAT_BYTES_MAX = 100;
  private static final String UNTOUCHED = "Nothing was written";

  /** Files that may exist in a new directory: those in the root of a file system, and an incomplete FORMAT.new. */
  private static final Set<String> HARMLESS = Set.of("lost+found", "FORMAT.new");

  private final Disk disk;
  private final Path directory;
  private final Path format;
  private final Path formatNew;

  LogDirectory(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
    this.format = directory.resolve("FORMAT");
    this.formatNew = directory.resolve("FORMAT.new");
  }

  /** Checks the directory according to the table above. Returns whether the database must still be created. */
  boolean prepare() {
    try {
      if (disk.exists(format)) {
        OptionalInt version = versionIn(format);
        if (version.isEmpty()) {
          throw new DataCorruptionException(
              format + " is damaged: its content is invalid. " + UNTOUCHED);
        }
        checkVersion(format, version.getAsInt());
        disk.force(directory); // a crash may have followed the rename before it was durable
        return false;
      }
      if (disk.exists(formatNew) && versionIn(formatNew).isPresent()) {
        checkVersion(formatNew, versionIn(formatNew).getAsInt());
        return true;
      }
      checkEmpty();
      begin();
      return true;
    } catch (IOException e) {
      throw new StorageException("can't use " + directory + " for a log: " + e, e);
    }
  }

  /** Records that the database is durable. From then on, a missing database is reported as damage. */
  void created() {
    try {
      disk.rename(formatNew, format);
      disk.force(directory);
    } catch (IOException e) {
      throw new StorageException("can't finish creating the log in " + directory + ": " + e, e);
    }
  }

  private void begin() throws IOException {
    // New parent directories must be durable too. If a power failure removed the directory with its
    // log, the log would be created anew, as if the node had never voted.
    disk.createDirectories(directory);
    String text = "balsa rocksdb log, format " + VERSION + "\n";
    try (DiskFile file = disk.open(formatNew, Disk.Access.TRUNCATE)) {
      file.writeFully(ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1)), 0);
      file.force();
    }
    disk.force(directory);
  }

  private void checkEmpty() throws IOException {
    if (!disk.exists(directory)) {
      return;
    }
    Optional<String> other =
        disk.list(directory).stream().filter(name -> !HARMLESS.contains(name)).findFirst();
    if (other.isPresent()) {
      throw new DataCorruptionException(
          directory
              + " contains files ("
              + other.get()
              + ") but no FORMAT file: it isn't a log, or the log is damaged. "
              + UNTOUCHED);
    }
  }

  private static void checkVersion(Path file, int version) {
    if (version != VERSION) {
      throw new StorageException(
          file
              + " has format "
              + version
              + ", written by "
              + (version < VERSION ? "an older" : "a newer")
              + " version; this version reads only format "
              + VERSION
              + ". "
              + UNTOUCHED);
    }
  }

  private OptionalInt versionIn(Path path) throws IOException {
    ByteBuffer found = ByteBuffer.allocate(FORMAT_BYTES_MAX); // longer than any valid content
    try (DiskFile file = disk.open(path, Disk.Access.READ)) {
      file.readFully(found, 0);
    }
    Matcher text =
        FORMAT_TEXT.matcher(
            new String(found.array(), 0, found.position(), StandardCharsets.ISO_8859_1));
    return text.matches() ? OptionalInt.of(Integer.parseInt(text.group(1))) : OptionalInt.empty();
  }
}
