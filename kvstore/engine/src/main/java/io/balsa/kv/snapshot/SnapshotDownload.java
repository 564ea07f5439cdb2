package io.balsa.kv.snapshot;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Set;

/** A snapshot that is being saved to {@code FILE.part}, which {@link #finish} verifies and renames. Not thread-safe. */
public final class SnapshotDownload implements AutoCloseable {
  private final Path file;
  private final Path part;
  private final FileChannel out;
  private final MessageDigest digest = SnapshotHash.newDigest();

  /** The most recently received bytes. After the last chunk, these bytes are the hash. */
  private byte[] tail = new byte[0];

  private long bytes;

  private SnapshotDownload(Path file) throws IOException {
    this.file = file;
    this.part = file.resolveSibling(file.getFileName() + ".part");
    Files.deleteIfExists(part);
    this.out =
        PrivateFiles.open(part, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
  }

  public static SnapshotDownload to(Path file) throws IOException {
    return new SnapshotDownload(file.toAbsolutePath());
  }

  /** Returns the number of bytes received, including the hash. */
  public long bytes() {
    return bytes;
  }

  public void write(ByteBuffer piece) throws IOException {
    byte[] both = Arrays.copyOf(tail, tail.length + piece.remaining());
    piece.duplicate().get(both, tail.length, piece.remaining());
    int kept = Math.min(SnapshotHash.BYTES, both.length);
    digest.update(both, 0, both.length - kept);
    tail = Arrays.copyOfRange(both, both.length - kept, both.length);
    bytes += piece.remaining();
    while (piece.hasRemaining()) {
      out.write(piece);
    }
  }

  /** Verifies the snapshot and saves it durably. If the hash doesn't match, an existing file stays unchanged. */
  public void finish() throws IOException {
    if (bytes <= SnapshotHash.BYTES || !MessageDigest.isEqual(digest.digest(), tail)) {
      throw new SnapshotException(
          file, "wasn't saved: the download is incomplete or damaged (hash mismatch); try again");
    }
    out.force(true);
    Files.move(part, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    Path parent = file.getParent();
    if (parent != null) {
      Disk.ofSystem().force(parent);
    }
  }

  /** Deletes the partial file unless {@link #finish} has renamed it. */
  @Override
  public void close() throws IOException {
    out.close();
    Files.deleteIfExists(part);
  }
}
