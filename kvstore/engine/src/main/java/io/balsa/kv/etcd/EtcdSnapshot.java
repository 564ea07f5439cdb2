package io.balsa.kv.etcd;

import io.balsa.kv.etcd.bbolt.BboltException;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.snapshot.SnapshotException;
import io.balsa.kv.snapshot.SnapshotHash;
import io.balsa.kv.snapshot.StateSource;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.StateImporter;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.model.UnsupportedFormatException.Origin;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * A file in the database format of etcd 3.4 or later: a snapshot of Balsa or etcd, which ends with its SHA-256 hash, or the file
 * {@code member/snap/db} of a stopped member, which has no hash. Reads the file in bounded memory.
 */
public final class EtcdSnapshot implements StateSource, AutoCloseable {

  /** The length of a database is a multiple of this number. */
  private static final int SECTOR_BYTES = 512;

  /** The start of a tar file that a development build saved. */
  private static final String FIRST_TAR_ENTRY = "BALSA-SNAPSHOT\0";

  private static final int READ_BYTES = 64 << 10;

  /**
   * The bytes per call of {@link MessageDigest#update}. Small, because the JVM optimizes that method only after some thousand
   * calls.
   */
  private static final int HASHED_BYTES = 4 << 10;

  private final Path path;
  private final BboltFile file;
  private final EtcdDatabase database;

  /** Whether the file ends with its hash. Without one, damaged values may remain undetected. */
  private final boolean hasHash;

  private final boolean skipsHashCheck;

  private final byte[] hash;

  /** Ends the computation of the hash early, because the file was found to be damaged. */
  private volatile boolean isCancelled;

  private EtcdSnapshot(Path path, BboltFile file, boolean skipsHashCheck) throws IOException {
    this.path = path;
    this.file = file;
    this.skipsHashCheck = skipsHashCheck;
    this.database = new EtcdDatabase(file);
    this.hasHash = file.bytes() % SECTOR_BYTES == SnapshotHash.BYTES;
    if (!hasHash && file.bytes() % SECTOR_BYTES != 0) {
      throw new SnapshotException(
          path,
          "is truncated or has unexpected bytes at its end: %d bytes at offset %d"
              .formatted(file.bytes() - file.pageBytesInUse(), file.pageBytesInUse()));
    }
    if (hasHash) {
      ByteBuffer end = ByteBuffer.allocate(SnapshotHash.BYTES);
      file.read(file.bytes() - SnapshotHash.BYTES, end);
      this.hash = end.array();
    } else {
      this.hash = sha256(file.bytes());
    }
  }

  /**
   * @throws SnapshotException if the file is truncated or damaged. Most of the content isn't verified yet
   * @throws UnsupportedFormatException if another version of Balsa wrote the file
   */
  public static EtcdSnapshot open(Path path, boolean skipsHashCheck) throws IOException {
    if (!BboltFile.isBbolt(path)) {
      rejectTar(path);
      throw new SnapshotException(
          path, "is neither one of Balsa nor of etcd, or its start is damaged; use another copy");
    }
    try {
      BboltFile file = BboltFile.open(path);
      try {
        EtcdSnapshot snapshot = new EtcdSnapshot(path, file, skipsHashCheck);
        snapshot.requireSupportedVersion();
        snapshot.rejectUnused();
        return snapshot;
      } catch (IOException | RuntimeException e) {
        file.close();
        throw e;
      }
    } catch (BboltException e) {
      throw damaged(path, e);
    }
  }

  @Override
  public long writtenMillis() throws IOException {
    return Files.getLastModifiedTime(path).toMillis();
  }

  private static void rejectTar(Path path) throws IOException {
    byte[] expected = FIRST_TAR_ENTRY.getBytes(StandardCharsets.US_ASCII);
    try (InputStream in = Files.newInputStream(path)) {
      if (Arrays.equals(in.readNBytes(expected.length), expected)) {
        throw StoreVersion.withWayAcross(
            new UnsupportedFormatException(
                "the snapshot " + path, Origin.OLDER, "the format 'balsa'", "the format 'etcd'"));
      }
    }
  }

  private void requireSupportedVersion() throws IOException {
    int version = database.readStoreVersion();
    if (version > StoreVersion.supported()) {
      if (!matchesHash()) {
        throw hashMismatch();
      }
      throw StoreVersion.tooNew("the snapshot " + path, version);
    }
  }

  /** etcd creates an empty database before it finds that it can't start, for example in a directory that Balsa has taken over. */
  private void rejectUnused() throws IOException {
    if (!hasHash
        && database.isWrittenByEtcd()
        && database.readApplied().index() == 0
        && database.readEndOfHistory().length == 0
        && database.readAuth().users().isEmpty()) {
      throw new SnapshotException(
          path,
          "is an empty database on which etcd has never served; save the cluster's data with 'etcdctl snapshot save'");
    }
  }

  /** Opens a file whose hash must match. */
  public static EtcdSnapshot open(Path path) throws IOException {
    return open(path, false);
  }

  private static SnapshotException damaged(Path path, BboltException e) {
    return new SnapshotException(
        path, "can't be used: " + e.getMessage() + "; save a new snapshot or use another copy");
  }

  @Override
  public String hash() {
    return HexFormat.of().formatHex(hash);
  }

  /** Returns the size of the file. */
  public long bytes() throws IOException {
    return file.bytes();
  }

  /** Names the program that has written the file. */
  public String version() throws IOException {
    return reading(() ->
        database.isWrittenByEtcd()
            ? "etcd " + database.readVersion().orElse("before 3.5")
            : "Balsa");
  }

  @Override
  public DataOrigin origin() throws IOException {
    return reading(database::readOrigin);
  }

  /** Returns the CORRUPT alarms. Alarms of type NOSPACE are about the disks of the old members. */
  @Override
  public List<Alarm> alarms() throws IOException {
    return reading(() ->
        database.readAlarms().stream().filter(alarm -> alarm.type() == AlarmType.CORRUPT).toList());
  }

  /**
   * The properties of the file that {@code etcdutl snapshot status} shows.
   *
   * @param bytes the size of the pages in use
   * @param version the storage version; empty before etcd 3.6
   */
  public record Status(int hash, long bytes, String version) {}

  /** Returns the file's checksum, size and storage version. Reads the whole file. */
  public Status status() throws IOException {
    return reading(
        () -> new Status(file.checksum(), file.pageBytesInUse(), database.readStorageVersion()));
  }

  @FunctionalInterface
  private interface Read<T> {
    T run() throws IOException;
  }

  private <T> T reading(Read<T> read) throws IOException {
    try {
      return read.run();
    } catch (BboltException e) {
      throw damaged(path, e);
    }
  }

  @Override
  public <T> T createState(
      RaftRuntime runtime, Path directory, KvStateConfig config, Progress progress, Supplier<T> use)
      throws IOException {
    // The hash is computed at the same time, because that takes as long as reading the pages.
    isCancelled = false;
    Executor hasher = runtime.lane("kv-import-hash");
    CompletableFuture<Boolean> isIntact = CompletableFuture.supplyAsync(this::matchesHash, hasher);
    try {
      reading(() -> {
        try (StateImporter state = StateImporter.create(directory, config)) {
          state.setVersion(database.readStoreVersion());
          database.readTimeline().ifPresent(state::setTimeline);
          database.readLimits().ifPresent(state::setLimits);
          EtcdImport.run(database, state, progress);
        }
        return directory;
      });
      try {
        return use.get();
      } finally {
        // A hash mismatch replaces any exception from above, because the damage is its real cause.
        requireIntact(runtime, isIntact);
      }
    } finally {
      isCancelled = true;
      // Wait for the hashing task, because it reads the file, which is closed next.
      runtime.join(isIntact.handle((result, failure) -> true));
    }
  }

  private void requireIntact(RaftRuntime runtime, CompletableFuture<Boolean> isIntact)
      throws IOException {
    boolean matches;
    try {
      matches = runtime.join(isIntact);
    } catch (CompletionException e) {
      throw new IOException("can't read " + path, e.getCause());
    }
    if (!matches) {
      throw hashMismatch();
    }
  }

  private SnapshotException hashMismatch() {
    return new SnapshotException(
        path,
        "is damaged at an unknown offset: its SHA-256 hash doesn't match; save a new snapshot"
            + " or use another copy");
  }

  private boolean matchesHash() {
    try {
      return !hasHash
          || skipsHashCheck
          || MessageDigest.isEqual(hash, sha256(file.bytes() - SnapshotHash.BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private byte[] sha256(long bytes) throws IOException {
    MessageDigest digest = SnapshotHash.newDigest();
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    for (long at = 0; at < bytes && !isCancelled; at += READ_BYTES) {
      buffer.clear().limit((int) Math.min(READ_BYTES, bytes - at));
      file.read(at, buffer);
      for (int from = 0; from < buffer.limit(); from += HASHED_BYTES) {
        digest.update(buffer.array(), from, Math.min(HASHED_BYTES, buffer.limit() - from));
      }
    }
    return digest.digest();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
