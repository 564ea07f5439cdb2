package io.balsa.kv.snapshot;

import io.balsa.kv.snapshot.SnapshotEncoder.Origin;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * A saved snapshot. The file consists of an archive, written by {@link SnapshotEncoder}, followed
 * by the archive's hash. Reads the file in bounded memory. Not thread-safe.
 */
public final class SnapshotArchive implements SavedState {
  static final int HASH_BYTES = 32;
  private static final int BUFFER_BYTES = 256 * 1024;
  private static final int METADATA_BYTES_MAX = 64 * 1024;
  private static final Pattern DATABASE_FILE = Pattern.compile("db/[A-Za-z0-9][A-Za-z0-9._-]*");

  private final Path file;
  private final FileChannel channel;
  private final byte[] hash;
  private final boolean skipsHashCheck;
  private final Origin origin;
  private final List<Item> database;

  /** A file in the archive, with the position and length of its content. */
  record Item(String name, long offset, long bytes) {}

  private SnapshotArchive(
      Path file,
      FileChannel channel,
      byte[] hash,
      boolean skipsHashCheck,
      Origin origin,
      List<Item> database) {
    this.file = file;
    this.channel = channel;
    this.hash = hash;
    this.skipsHashCheck = skipsHashCheck;
    this.origin = origin;
    this.database = database;
  }

  /**
   * Opens a snapshot and verifies its hash, which reads the whole file.
   *
   * @throws SnapshotException if the file isn't a snapshot, or is damaged or truncated; the message names the file and
   *     the offset
   */
  public static SnapshotArchive open(Path file, boolean skipsHashCheck) throws IOException {
    FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
    try {
      long archiveBytes = channel.size() - HASH_BYTES;
      if (archiveBytes <= 0 || archiveBytes % TarHeader.BLOCK_BYTES != 0) {
        throw SnapshotDiagnosis.ofInvalidLength(file, channel);
      }
      byte[] hash = read(channel, archiveBytes, HASH_BYTES);
      if (!skipsHashCheck && !MessageDigest.isEqual(hash, sha256(channel, archiveBytes))) {
        throw SnapshotDiagnosis.locate(file, channel, archiveBytes);
      }
      return parse(file, channel, hash, skipsHashCheck);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  private static SnapshotArchive parse(
      Path file, FileChannel channel, byte[] hash, boolean skipsHashCheck) throws IOException {
    TarReader reader = new TarReader(channel, channel.size() - HASH_BYTES);
    List<Item> items;
    try {
      items = reader.readAll();
    } catch (IllegalArgumentException e) {
      throw notBalsa(file, "at offset " + reader.offset() + " " + e.getMessage());
    }
    if (items.isEmpty() || !items.get(0).name().equals(SnapshotEncoder.METADATA)) {
      throw notBalsa(file, "its first entry isn't " + SnapshotEncoder.METADATA);
    }
    Item metadata = items.remove(0);
    if (metadata.bytes() > METADATA_BYTES_MAX) {
      throw notBalsa(
          file, SnapshotEncoder.METADATA + " is too large: " + metadata.bytes() + " bytes");
    }
    items.removeIf(item -> item.name().equals(SnapshotEncoder.CHECKSUMS));
    for (Item item : items) {
      if (!DATABASE_FILE.matcher(item.name()).matches()) {
        throw notBalsa(file, "it contains the unknown file '" + item.name() + "'");
      }
    }
    return new SnapshotArchive(
        file, channel, hash, skipsHashCheck, origin(file, channel, metadata), items);
  }

  private static Origin origin(Path file, FileChannel channel, Item metadata) throws IOException {
    byte[] text = read(channel, metadata.offset(), (int) metadata.bytes());
    try {
      return Origin.parse(new String(text, StandardCharsets.UTF_8));
    } catch (NumberFormatException e) {
      throw notBalsa(file, SnapshotEncoder.METADATA + " has no valid cluster or member id");
    } catch (IllegalArgumentException e) {
      throw new SnapshotException(file, e.getMessage() + ": use a newer version");
    }
  }

  private static SnapshotException notBalsa(Path file, String why) {
    return new SnapshotException(file, "isn't a Balsa snapshot: " + why);
  }

  @Override
  public String version() {
    return origin.version();
  }

  @Override
  public Optional<Origin> savedBy() {
    return Optional.of(origin);
  }

  @Override
  public boolean isFromEtcd() {
    return false;
  }

  /** Returns no alarms, because they describe the disks and the data of the old members. */
  @Override
  public List<Alarm> alarms() {
    return List.of();
  }

  @Override
  public <T> T createState(
      RaftRuntime runtime, Path directory, KvStateConfig config, Progress progress, Supplier<T> use)
      throws IOException {
    config.stores().create(directory, this::extractDatabase);
    return use.get();
  }

  @Override
  public String hash() {
    return HexFormat.of().formatHex(hash);
  }

  @Override
  public long bytes() throws IOException {
    return channel.size();
  }

  public long databaseBytes() {
    return database.stream().mapToLong(Item::bytes).sum();
  }

  /**
   * Extracts the database files into a directory and flushes them to disk. Then verifies the snapshot's hash again,
   * because the file may have changed since it was opened, or the disk may have returned incorrect data.
   */
  public void extractDatabase(Disk disk, Path directory) throws IOException {
    for (Item item : database) {
      Path target = directory.resolve(item.name().substring(SnapshotEncoder.DIRECTORY.length()));
      try (Disk.File out = disk.open(target, Disk.Access.TRUNCATE)) {
        copy(item, out);
        out.force();
      }
    }
    disk.force(directory);
    if (!skipsHashCheck && !Arrays.equals(hash, sha256(channel, channel.size() - HASH_BYTES))) {
      throw SnapshotDiagnosis.locate(file, channel, channel.size() - HASH_BYTES);
    }
  }

  private void copy(Item item, Disk.File out) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(BUFFER_BYTES, item.bytes()));
    for (long copied = 0; copied < item.bytes(); copied += buffer.limit()) {
      buffer.clear().limit((int) Math.min(BUFFER_BYTES, item.bytes() - copied));
      if (channel.read(buffer, item.offset() + copied) <= 0) {
        throw new SnapshotException(file, "was truncated while it was read");
      }
      out.writeFully(buffer.flip(), copied);
    }
  }

  static byte[] read(FileChannel channel, long offset, int bytes) throws IOException {
    ByteBuffer into = ByteBuffer.allocate(bytes);
    while (into.hasRemaining()) {
      if (channel.read(into, offset + into.position()) < 0) {
        throw new IOException("the file ends at " + (offset + into.position()));
      }
    }
    return into.array();
  }

  private static byte[] sha256(FileChannel channel, long bytes) throws IOException {
    MessageDigest digest = newSha256();
    for (long at = 0; at < bytes; at += BUFFER_BYTES) {
      digest.update(read(channel, at, (int) Math.min(BUFFER_BYTES, bytes - at)));
    }
    return digest.digest();
  }

  public static MessageDigest newSha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-256", e);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
