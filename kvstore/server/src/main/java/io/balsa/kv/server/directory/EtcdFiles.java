package io.balsa.kv.server.directory;

import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.etcd.bbolt.BboltException;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.model.StartupException;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** etcd's files in a data directory. Ensures that neither etcd nor Balsa serves the older of the two copies. Immutable. */
public final class EtcdFiles {
  /*
   *   file "unchanged"   marker    meaning                                  if the fingerprint differs
   *   ─────────────────  ────────  ───────────────────────────────────────  ──────────────────────────
   *   exists             missing   Balsa's files are only a copy of etcd's  convert again
   *   exists             exists    markOutdated was interrupted             refuse
   *   missing            any       Balsa may have changed its files         refuse
   */
  private static final Logger log = LoggerFactory.getLogger(EtcdFiles.class);

  /**
   * The name of a directory that keeps etcd from starting on outdated data. etcd takes it for its newest log segment, fails to
   * read it, prints the name, and exits.
   */
  private static final String MARKER =
      "ffffffffffffffff-0000000000000000.wal.outdated-because-Balsa-holds-the-data.wal";

  private static final String DATABASE = "db";

  /** The name of etcd's database once it is outdated. Under its own name, scripts would go on copying it as a backup. */
  private static final String OUTDATED_DATABASE = "db.outdated";

  /** The name of Balsa's file that holds the fingerprint of the converted etcd files. */
  private static final String CONVERTED = "converted";

  /** The name of Balsa's file that exists from the conversion until etcd's log directory contains the {@link #MARKER}. */
  private static final String UNCHANGED = "unchanged";

  private final Disk disk;
  private final Path dataDir;
  private final Optional<Path> separateWalDir;

  public EtcdFiles(Disk disk, Path dataDir, Optional<Path> walDir) {
    this.disk = disk;
    this.dataDir = dataDir;
    this.separateWalDir = walDir;
  }

  public Path snapDir() {
    return dataDir.resolve("member/snap");
  }

  private Path database() {
    return snapDir().resolve(DATABASE);
  }

  private Path outdatedDatabase() {
    return snapDir().resolve(OUTDATED_DATABASE);
  }

  /** Returns whether etcd has left a database here, current or outdated. */
  boolean hasDatabase() {
    return Files.exists(database()) || Files.exists(outdatedDatabase());
  }

  public Path walDir() {
    return separateWalDir.orElse(dataDir.resolve("member/wal"));
  }

  Path marker() {
    return walDir().resolve(MARKER);
  }

  /** Returns whether etcd has a log here, and therefore ignores the flags that describe a new cluster. */
  public boolean hasLog() {
    try {
      return !segments().isEmpty();
    } catch (IOException e) {
      return false; // The start reports the error.
    }
  }

  private List<String> segments() throws IOException {
    return disk.exists(walDir())
        ? disk.list(walDir()).stream()
            .filter(name -> name.endsWith(".wal") && !name.equals(MARKER))
            .toList()
        : List.of();
  }

  /**
   * Returns the fingerprint of the files to convert; empty if there are none. For a directory without Balsa's files.
   *
   * @throws StartupException if the files are in use, incomplete or outdated
   */
  public List<String> findUnconverted() {
    try {
      List<String> fingerprint = fingerprint();
      boolean isMarked = !fingerprint.isEmpty() && disk.exists(walDir().resolve(MARKER));
      if (isMarked || (disk.exists(outdatedDatabase()) && databaseFingerprint().isEmpty())) {
        throw new StartupException(
            ("etcd's files in %s are outdated: Balsa has continued from them, but its data in %s is missing. Put it back, or move the"
                    + " directory away and start with --balsa-refill-empty-directory. To return all members to the state of etcd's files, delete %s,"
                    + " and rename %s to %s")
                .formatted(
                    dataDir,
                    DataDirectory.filesIn(dataDir),
                    walDir().resolve(MARKER),
                    outdatedDatabase(),
                    DATABASE));
      }
      if (!fingerprint.isEmpty() && !hasLog()) {
        throw new StartupException(
            ("%s is a database of etcd, but its log isn't in %s. Correct --wal-dir, or create a new cluster from the database with"
                    + " 'balsactl restore'")
                .formatted(database(), walDir()));
      }
      return fingerprint;
    } catch (IOException e) {
      throw DataDirectory.unusable(dataDir, e);
    }
  }

  /** Durably records in Balsa's files that they were converted from the files with this fingerprint. */
  public void recordConversion(DataDirectory converted, List<String> fingerprint)
      throws IOException {
    disk.replace(
        DataDirectory.filesIn(converted.path()),
        CONVERTED,
        String.join("\n", fingerprint).getBytes(StandardCharsets.UTF_8));
    disk.replace(DataDirectory.filesIn(converted.path()), UNCHANGED, new byte[0]);
  }

  /** Returns whether Balsa's files are an unchanged copy of files on which etcd can still start. */
  public boolean areCurrent() {
    try {
      return disk.exists(unchangedFile()) && hasLog() && !disk.exists(walDir().resolve(MARKER));
    } catch (IOException e) {
      throw DataDirectory.unusable(dataDir, e);
    }
  }

  /**
   * Returns whether etcd's files have changed since the conversion, and Balsa's haven't. Balsa's files can then be discarded.
   *
   * @throws StartupException if etcd is running
   */
  public boolean areNewer() {
    try {
      return areCurrent() && !wasConverted(fingerprint());
    } catch (IOException e) {
      throw DataDirectory.unusable(dataDir, e);
    }
  }

  private Path unchangedFile() {
    return DataDirectory.filesIn(dataDir).resolve(UNCHANGED);
  }

  /**
   * Durably prevents starts of etcd, and backups of its database. Must be called before Balsa changes its data.
   *
   * @throws StartupException if etcd's files aren't those that were converted
   */
  public void markOutdated() {
    try {
      List<String> fingerprint = fingerprint();
      if (!fingerprint.isEmpty()) {
        requireConverted(fingerprint);
        log.warn(
            "etcd's files {} are outdated. Delete them when you no longer need them, but keep {}",
            describe(),
            DataDirectory.filesIn(dataDir));
      }
      createSnapDir();
      disk.createDirectories(walDir().resolve(MARKER));
      retireDatabase(); // After the marker, which keeps etcd from starting without its database.
      if (disk.exists(unchangedFile())) {
        disk.delete(unchangedFile());
        disk.force(DataDirectory.filesIn(dataDir));
      }
    } catch (IOException e) {
      throw DataDirectory.unusable(dataDir, e);
    }
  }

  private void retireDatabase() throws IOException {
    if (!disk.exists(database())) {
      return;
    }
    if (databaseFingerprint().isPresent() || !disk.exists(outdatedDatabase())) {
      disk.rename(database(), outdatedDatabase());
    } else {
      disk.delete(database()); // It is empty, and must not replace the real one.
    }
    disk.force(snapDir());
  }

  /** Durably prevents etcd from starting an empty store next to restored data. Leaves an existing log of etcd usable. */
  public void markRestored() throws IOException {
    createSnapDir();
    if (segments().isEmpty()) {
      disk.createDirectories(walDir().resolve(MARKER));
    }
  }

  /**
   * Creates {@code member/snap}. Installers consider a data directory without it unused, and Bitnami's image then deletes its
   * content.
   */
  private void createSnapDir() throws IOException {
    if (!disk.exists(snapDir())) {
      disk.createDirectories(snapDir());
    }
  }

  private boolean wasConverted(List<String> fingerprint) throws IOException {
    Path file = DataDirectory.filesIn(dataDir).resolve(CONVERTED);
    String recorded = disk.exists(file) ? new String(disk.read(file), StandardCharsets.UTF_8) : "";
    return recorded.lines().toList().containsAll(fingerprint);
  }

  private void requireConverted(List<String> fingerprint) throws IOException {
    Path files = DataDirectory.filesIn(dataDir);
    boolean isLogReplaced =
        !disk.exists(unchangedFile()) && hasLog() && !disk.exists(walDir().resolve(MARKER));
    if (isLogReplaced || !wasConverted(fingerprint)) {
      throw new StartupException(
          ("%s contains data of Balsa and other data of etcd: etcd has run on it since, or a restore has added files. Choose the same on all"
                  + " members. To continue with Balsa's data, move %s away. To convert etcd's data, move %s%s away, and delete %s if it exists")
              .formatted(
                  dataDir,
                  describe(),
                  files,
                  separateWalDir.map(dir -> " and " + dir.resolve("log")).orElse(""),
                  walDir().resolve(MARKER)));
    }
  }

  private String describe() {
    return snapDir() + "/* and " + walDir() + "/0*";
  }

  /**
   * Returns a fingerprint of etcd's data: a line each for its log and its database, if they exist. Neither copying the files nor
   * a refused start of etcd changes it.
   */
  private List<String> fingerprint() throws IOException {
    List<String> lines = new ArrayList<>();
    List<String> segments = segments();
    if (!segments.isEmpty()) {
      String newest = segments.get(segments.size() - 1);
      lines.add(newest + " " + Long.toHexString(checksum(walDir().resolve(newest))));
    }
    databaseFingerprint().ifPresent(lines::add);
    return lines;
  }

  /** Empty if the database is missing or empty. A refused start of etcd creates an empty one. */
  private Optional<String> databaseFingerprint() throws IOException {
    if (!disk.exists(database()) || Files.size(database()) == 0) {
      return Optional.empty();
    }
    try (BboltFile file = BboltFile.open(database())) {
      EtcdDatabase content = new EtcdDatabase(file);
      long index = content.readApplied().index();
      // Include the end of the history to tell restores apart: with the same flags, they all
      // write the same log and index.
      String end = HexFormat.of().formatHex(content.readEndOfHistory());
      return index > 0 || !end.isEmpty()
          ? Optional.of("db " + index + " " + end)
          : Optional.empty();
    } catch (BboltException e) {
      return Optional.of("db damaged");
    }
  }

  private long checksum(Path segment) throws IOException {
    try (FileChannel file = FileChannel.open(segment)) {
      // etcd locks its newest segment while it runs.
      if (file.tryLock(0, Long.MAX_VALUE, true) == null) {
        throw new StartupException(
            "etcd is running on the data directory "
                + dataDir
                + ". Stop etcd on all members, then start Balsa");
      }
      CRC32C crc = new CRC32C();
      ByteBuffer buffer = ByteBuffer.allocate(64 << 10);
      while (file.read(buffer.clear()) > 0) {
        crc.update(buffer.flip());
      }
      return crc.getValue();
    }
  }
}
