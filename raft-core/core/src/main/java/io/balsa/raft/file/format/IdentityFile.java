package io.balsa.raft.file.format;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/** The file {@code identity} in the directory of a log store: the host's encoded identity, followed by its CRC-32C. */
public final class IdentityFile {
  private static final String NAME = "identity";
  private static final int BYTES_MAX = 64 << 10;

  private final Disk disk;
  private final Path directory;
  private volatile boolean isExpected;

  /** The caller must have locked the directory. */
  public IdentityFile(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /** Returns the stored identity, or empty if none was written; see {@link io.balsa.raft.spi.LogStore#readIdentity}. */
  public Optional<Bytes> read() {
    Path path = directory.resolve(NAME);
    ByteBuffer content = ByteBuffer.allocate(BYTES_MAX);
    try {
      if (!disk.exists(path)) {
        return Optional.empty();
      }
      try (Disk.File file = disk.open(path, Disk.Access.READ)) {
        file.readFully(content, 0);
      }
    } catch (IOException e) {
      throw new StorageException("can't read " + path + ": " + e, e);
    }
    byte[] stored = Arrays.copyOf(content.array(), content.position());
    byte[] identity = Arrays.copyOf(stored, Math.max(0, stored.length - Integer.BYTES));
    if (identity.length == 0 || !Arrays.equals(stored, withChecksum(identity))) {
      throw new DataCorruptionException(path + " is damaged at offset 0. Nothing was written");
    }
    isExpected = true;
    return Optional.of(Bytes.wrap(identity));
  }

  /** Replaces the stored identity atomically and durably; see {@link io.balsa.raft.spi.LogStore#writeIdentity}. */
  public void write(Bytes identity) {
    FileCalls.run(
        "write",
        directory.resolve(NAME),
        () -> disk.replace(directory, NAME, withChecksum(identity.toByteArray())));
    isExpected = true;
  }

  /** Throws a {@link DataCorruptionException} if the file has vanished since it was read or written. */
  public void checkExists() {
    if (isExpected) {
      FileGuard.checkExists(disk, directory.resolve(NAME));
    }
  }

  private static byte[] withChecksum(byte[] identity) {
    CRC32C crc = new CRC32C();
    crc.update(identity);
    return ByteBuffer.allocate(identity.length + Integer.BYTES)
        .put(identity)
        .putInt((int) crc.getValue())
        .array();
  }
}
