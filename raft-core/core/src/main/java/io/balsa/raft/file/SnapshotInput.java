package io.balsa.raft.file;

import io.balsa.raft.file.SnapshotLayout.Header;
import io.balsa.raft.file.SnapshotLayout.Trailer;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Reads the content of a snapshot file. Returns only verified bytes, and reports the end only after a valid trailer. If
 * the file is corrupt, throws an {@link IOException} that names the file and the offset. Not thread-safe.
 */
final class SnapshotInput extends InputStream {
  private final Path file;
  private final DataInputStream in;
  private final Header header;

  /** The current, verified chunk. */
  private final byte[] chunk = new byte[SnapshotLayout.CHUNK_BYTES_MAX];

  private int size;
  private int position;

  /** The number of verified chunks. Their total size is {@code bytes}. The next chunk is at {@code fileOffset}. */
  private long chunks;

  private long bytes;
  private long fileOffset;

  private boolean isFinished;
  private boolean isPartial;

  /** Creates an input. The stream must be positioned after the header. */
  SnapshotInput(Path file, DataInputStream in, Header header) {
    this.file = file;
    this.in = in;
    this.header = header;
    this.fileOffset = header.sizeBytes();
  }

  /** Opens a file that was never finished. The content ends at the first damage. */
  static SnapshotInput ofPartial(Path file, DataInputStream in, Header header) {
    SnapshotInput input = new SnapshotInput(file, in, header);
    input.isPartial = true;
    return input;
  }

  /**
   * Skips bytes. In a partial snapshot, skips whole chunks without reading them. Their positions are known, because all chunks
   * but the last are full.
   */
  @Override
  public long skip(long count) throws IOException {
    long whole = (count - available()) / chunk.length;
    if (!isPartial || whole <= 0) {
      return super.skip(count);
    }
    long skipped = super.skip(available());
    in.skipNBytes(whole * (chunk.length + SnapshotLayout.CHUNK_OVERHEAD_BYTES));
    chunks += whole;
    return skipped + whole * chunk.length;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, target.length);
    if (length == 0) {
      return 0;
    }
    if (position == size && !nextChunk()) {
      return -1;
    }
    int count = Math.min(length, size - position);
    System.arraycopy(chunk, position, target, offset, count);
    position += count;
    return count;
  }

  @Override
  public int available() {
    return size - position;
  }

  @Override
  public void close() throws IOException {
    try {
      in.close();
    } catch (IOException e) {
      throw new IOException(file + " can't be closed: " + e.getMessage(), e);
    }
  }

  private boolean nextChunk() throws IOException {
    if (isFinished) {
      return false;
    }
    position = 0;
    size = 0; // prevents reads after an error
    try {
      int nextSize = SnapshotLayout.sizeIn(in);
      if (nextSize == 0) {
        checkTrailer();
        isFinished = true;
        return false;
      }
      readChunk(nextSize);
      return true;
    } catch (IOException e) {
      if (isPartial) {
        isFinished = true;
        return false;
      }
      throw new IOException(file + " " + e.getMessage() + " (at offset " + fileOffset + ")", e);
    }
  }

  private void readChunk(int nextSize) throws IOException {
    if (nextSize < 0 || nextSize > chunk.length) {
      throw SnapshotLayout.damaged("is damaged: invalid chunk size " + nextSize);
    }
    if (in.readNBytes(chunk, 0, nextSize) < nextSize) {
      throw SnapshotLayout.damaged("ends within a chunk");
    }
    int stored = ByteBuffer.wrap(SnapshotLayout.readExactly(in, 4, "a chunk")).getInt();
    if (stored != SnapshotLayout.chunkCrc(header.crc(), chunks, chunk, nextSize)) {
      throw SnapshotLayout.damaged("is damaged: checksum mismatch in chunk " + chunks);
    }
    size = nextSize;
    chunks++;
    bytes += nextSize;
    fileOffset += nextSize + SnapshotLayout.CHUNK_OVERHEAD_BYTES;
  }

  private void checkTrailer() throws IOException {
    byte[] rest = SnapshotLayout.readExactly(in, SnapshotLayout.TRAILER_BYTES - 4, "its trailer");
    Trailer trailer = SnapshotLayout.decodeTrailer(header.crc(), rest);
    if (trailer.chunks() != chunks || trailer.bytes() != bytes) {
      throw SnapshotLayout.damaged("is damaged: its content doesn't match its trailer");
    }
    if (in.read() >= 0) {
      throw SnapshotLayout.damaged("is damaged: bytes follow its trailer");
    }
  }
}
