package io.balsa.raft.storage.rocksdb.database;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/** A store's directory. Records which database is active, and deletes unused databases. Not thread-safe. */
final class StoreDirectory implements AutoCloseable {
  /*
   *   dir/LOCK         locked while the store is open
   *   dir/ACTIVE       one line: the name of the active database and its checksum (optional, for files edited by hand)
   *   dir/NEW          exists until the first database is complete
   *   dir/db-7/        the active database
   *   dir/db-8/        a database that is being received with a snapshot, until ACTIVE names it
   *   dir/capture-3/   hard links to the files of a captured snapshot that is being sent
   *
   * Only the file ACTIVE determines which database is active. The file is replaced by an atomic
   * rename. All files of db-8 and its directory entries are synced before the rename. A crash
   * before the rename leaves db-7 active, and the next start deletes db-8. A crash after the rename
   * leaves db-8 active and complete, and the next start deletes db-7. Exactly one database is
   * active at any time.
   *
   * ACTIVE is written before the first database is created. A directory with databases but without ACTIVE is therefore
   * not the result of a crash but of manual changes or a broken disk, so it is rejected and nothing is deleted.
   *
   * NEW is created before ACTIVE and deleted when the first database is complete. The active
   * database may be missing only while NEW exists. If it is missing at any other time, its data is
   * lost and the store can't be opened: an empty database in its place would hide the loss of
   * acknowledged writes.
   */
  private static final String ACTIVE = "ACTIVE";
  private static final String NEW = "NEW";
  private static final String ACTIVE_DRAFT = "ACTIVE.tmp";
  private static final Pattern DATABASE =
      Pattern.compile("(db-([1-9][0-9]{0,17}))(?: ([0-9a-f]{8}))?\n?");
  private static final Pattern LEFTOVER = Pattern.compile("(db|capture)-[0-9]+([.]tmp)?");

  /**
   * Numbers the directories of captured snapshots across the whole process, so that names stay unique. A snapshot may be deleted
   * after its store was opened again.
   */
  private static final AtomicLong CAPTURES = new AtomicLong();

  private final Disk disk;
  private final Path dir;
  private final Closeable lock;
  private long activeNumber;
  private boolean isNew;

  private StoreDirectory(Disk disk, Path dir, Closeable lock) {
    this.disk = disk;
    this.dir = dir;
    this.lock = lock;
  }

  static StoreDirectory open(Path dir) {
    return open(Disk.ofSystem(), dir);
  }

  static StoreDirectory open(Disk disk, Path dir) {
    try {
      disk.createDirectories(dir);
      StoreDirectory opened = new StoreDirectory(disk, dir, lock(disk, dir.resolve("LOCK")));
      try {
        opened.recover();
        return opened;
      } catch (IOException | RuntimeException e) {
        opened.close();
        throw e;
      }
    } catch (IOException e) {
      throw new StorageException("can't open the store in " + dir + ": " + e, e);
    }
  }

  static boolean exists(Path dir) {
    return FileCalls.call(
        "check for a store in", dir, () -> Disk.ofSystem().exists(dir.resolve(ACTIVE)));
  }

  static Optional<Path> findActive(Disk disk, Path dir) {
    try {
      if (!disk.exists(dir.resolve(ACTIVE)) || disk.exists(dir.resolve(NEW))) {
        return Optional.empty();
      }
      Path active = database(dir, readActive(disk, dir));
      return disk.exists(active) ? Optional.of(active) : Optional.empty();
    } catch (IOException e) {
      throw new StorageException("can't open the store in " + dir + ": " + e, e);
    }
  }

  private static Closeable lock(Disk disk, Path file) throws IOException {
    return disk.lock(file)
        .orElseThrow(() ->
            new StorageException(
                file + " is locked: the store is in use by another process or thread"));
  }

  private void recover() throws IOException {
    if (disk.exists(dir.resolve(ACTIVE))) {
      activeNumber = readActive(disk, dir);
      isNew = disk.exists(newMarker());
      if (!isNew && !disk.exists(active())) { // Checked before any database is deleted.
        throw new DataCorruptionException(
            dir.resolve(ACTIVE)
                + " names the database "
                + active()
                + ", which is missing; no files were deleted");
      }
    } else {
      if (!leftovers().isEmpty()) {
        throw new DataCorruptionException(
            dir + " contains databases, but the file " + ACTIVE + " is missing");
      }
      disk.open(newMarker(), Disk.Access.CREATE).close();
      disk.force(dir);
      isNew = true;
      activate(1);
    }
    // A process that crashed right after renaming ACTIVE may not have synced the rename. The
    // directory is therefore synced before the other databases are deleted.
    disk.force(dir);
    sweep();
    if (isNew) {
      disk.createDirectories(active()); // RocksDB would create it for all users.
    }
  }

  private Path newMarker() {
    return dir.resolve(NEW);
  }

  /** Returns whether the store is new. The caller must then create the active database if it is missing. */
  boolean isNew() {
    return isNew;
  }

  /** Records that the active database exists. From now on a missing database is an error. */
  void markCreated() {
    try {
      if (isNew) {
        disk.force(active());
        disk.force(dir);
        disk.delete(newMarker());
        disk.force(dir);
        isNew = false;
      }
    } catch (IOException e) {
      throw new StorageException("can't record the new database in " + dir + ": " + e, e);
    }
  }

  private static long readActive(Disk disk, Path dir) throws IOException {
    byte[] text = disk.read(dir.resolve(ACTIVE));
    var matcher = DATABASE.matcher(new String(text, StandardCharsets.ISO_8859_1));
    boolean isValid =
        matcher.matches()
            && (matcher.group(3) == null || matcher.group(3).equals(checksum(matcher.group(1))));
    if (!isValid) {
      throw new DataCorruptionException(
          dir.resolve(ACTIVE) + " is damaged: it doesn't name a database");
    }
    return Long.parseLong(matcher.group(2));
  }

  private static String checksum(String name) {
    CRC32C crc = new CRC32C();
    crc.update(name.getBytes(StandardCharsets.ISO_8859_1));
    return String.format("%08x", crc.getValue());
  }

  private List<Path> leftovers() throws IOException {
    return disk.list(dir).stream()
        .filter(name -> LEFTOVER.matcher(name).matches())
        .map(dir::resolve)
        .filter(path -> !path.equals(active()))
        .toList();
  }

  private void sweep() throws IOException {
    disk.deleteAll(dir.resolve(ACTIVE_DRAFT));
    for (Path leftover : leftovers()) {
      disk.deleteAll(leftover);
    }
  }

  private Path database(long databaseNumber) {
    return database(dir, databaseNumber);
  }

  private static Path database(Path dir, long databaseNumber) {
    return dir.resolve("db-" + databaseNumber);
  }

  Path active() {
    return database(activeNumber);
  }

  /** Creates an empty directory for the next database. */
  Path prepareNext() throws IOException {
    Path next = database(activeNumber + 1);
    disk.deleteAll(next);
    disk.createDirectories(next);
    return next;
  }

  void deleteNext() throws IOException {
    disk.deleteAll(database(activeNumber + 1));
  }

  /** Durably activates the database in the directory that {@link #prepareNext} created. */
  void activateNext() throws IOException {
    disk.force(database(activeNumber + 1));
    activate(activeNumber + 1);
  }

  private void activate(long databaseNumber) {
    activeNumber = databaseNumber; // Set first: a failed write may still have changed ACTIVE.
    String name = "db-" + databaseNumber;
    String line = name + " " + checksum(name) + "\n";
    try {
      disk.replace(dir, ACTIVE, line.getBytes(StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      // It is unknown whether the old or the new database will be active after a restart. Neither
      // of them may be used until then.
      throw new StorageException("can't record the active database in " + dir + ": " + e, e);
    }
  }

  /** Returns an unused path for the directory of a captured snapshot. */
  Path nextCapture() {
    return dir.resolve("capture-" + CAPTURES.incrementAndGet());
  }

  @Override
  public void close() {
    FileCalls.run("release the lock of", dir, lock::close);
  }
}
