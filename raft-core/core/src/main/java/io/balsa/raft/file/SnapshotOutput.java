package io.balsa.raft.file;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.file.SnapshotLayout.Trailer;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileStreams;
import io.balsa.raft.model.Bytes;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Writes one snapshot file. After an {@link IOException}, only {@link #close} may be called. Not thread-safe. */
final class SnapshotOutput implements Closeable {
  private final Disk.File file;
  private final DataOutputStream out;
  private final int headerBytes;
  private final int headerCrc;
  private final byte[] chunk = new byte[SnapshotLayout.CHUNK_BYTES_MAX];

  private int filled;

  private long chunks;
  private long bytes;

  /** Writes the header to an empty file. {@link #close} closes the file. */
  SnapshotOutput(Disk.File file, byte[] header) throws IOException {
    this.file = file;
    this.out =
        new DataOutputStream(
            new BufferedOutputStream(FileStreams.output(file), 2 * SnapshotLayout.CHUNK_BYTES_MAX));

    this.headerCrc = ByteBuffer.wrap(header).getInt(header.length - 4);
    this.headerBytes = header.length;
    out.write(header);
  }

  void write(Bytes piece) throws IOException {
    Bytes rest = piece;
    while (!rest.isEmpty()) {
      int count = Math.min(rest.size(), chunk.length - filled);
      rest.slice(0, count).copyTo(chunk, filled);
      filled += count;
      rest = rest.slice(count);
      if (filled == chunk.length) {
        writeChunk();
      }
    }
  }

  /**
   * Makes all bytes so far readable after a crash of the process. Also writes the incomplete last chunk, which a later write
   * replaces with a longer one.
   */
  void flush() throws IOException {
    out.flush();
    ByteBuffer tail = ByteBuffer.allocate(filled + SnapshotLayout.CHUNK_OVERHEAD_BYTES);
    tail.putInt(filled).put(chunk, 0, filled);
    tail.putInt(SnapshotLayout.chunkCrc(headerCrc, chunks, chunk, filled));
    file.writeFully(
        tail.flip(), headerBytes + bytes + chunks * SnapshotLayout.CHUNK_OVERHEAD_BYTES);
  }

  /** Writes the last chunk and the trailer, and makes the file durable. */
  void finish() throws IOException {
    if (filled > 0) {
      writeChunk();
    }
    out.write(SnapshotLayout.encodeTrailer(headerCrc, new Trailer(chunks, bytes)));
    out.flush();
    Failpoints.at(RaftFailpoint.SNAPSHOT_FILE_BEFORE_SYNC);
    file.force();
  }

  @Override
  public void close() throws IOException {
    file.close(); // closing `out` would first write its buffer
  }

  private void writeChunk() throws IOException {
    out.writeInt(filled);
    out.write(chunk, 0, filled);
    out.writeInt(SnapshotLayout.chunkCrc(headerCrc, chunks, chunk, filled));
    chunks++;
    bytes += filled;
    filled = 0;
  }
}
