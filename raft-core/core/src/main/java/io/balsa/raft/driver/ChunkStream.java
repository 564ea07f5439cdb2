package io.balsa.raft.driver;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Snapshot;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** Splits a stream into equal chunks. Only the last chunk may be shorter. An empty stream has one empty chunk. */
final class ChunkStream extends OutputStream {
  private final int chunkBytes;
  private final Sink sink;
  private byte[] chunk;
  private int filled;

  /** Receives the chunks in order. May block. */
  @FunctionalInterface
  interface Sink {
    void accept(Bytes chunk, boolean last);
  }

  /** Writes a whole snapshot to the sink. */
  static void split(Snapshot snapshot, int chunkBytes, Sink sink) throws IOException {
    ChunkStream chunks = new ChunkStream(chunkBytes, sink);
    snapshot.writeTo(new DataOutputStream(chunks));
    chunks.emit(true);
  }

  private ChunkStream(int chunkBytes, Sink sink) {
    this.chunkBytes = chunkBytes;
    this.sink = sink;
    this.chunk = new byte[chunkBytes];
  }

  @Override
  public void write(int oneByte) {
    write(new byte[] {(byte) oneByte}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    int from = offset;
    while (from < offset + length) {
      if (filled == chunkBytes) {
        emit(false);
      }
      int count = Math.min(chunkBytes - filled, offset + length - from);
      System.arraycopy(bytes, from, chunk, filled, count);
      filled += count;
      from += count;
    }
  }

  private void emit(boolean last) {
    Bytes full = Bytes.wrap(chunk, 0, filled);
    chunk = new byte[last ? 0 : chunkBytes];
    filled = 0;
    sink.accept(full, last);
  }
}
