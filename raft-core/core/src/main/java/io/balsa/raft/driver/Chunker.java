package io.balsa.raft.driver;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Snapshot;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Content-defined chunking with a gear hash (Xia et al., FastCDC). The same bytes yield the same chunks wherever they lie
 * in a snapshot, except near their ends. All chunks but the last have at least half of the maximum size. Only an empty
 * stream has an empty chunk. Not thread-safe.
 */
final class Chunker {
  /** A pseudo-random value for each byte, the same on all nodes. */
  private static final long[] GEAR =
      LongStream.iterate(0x9e3779b97f4a7c15L, Chunker::xorshift).limit(256).toArray();

  private final int bytesMax;

  /** Has room for one byte after the largest chunk, which shows that this chunk isn't the last. */
  private final byte[] buffer;

  private int filled;

  record Chunk(Bytes bytes, boolean last) {}

  Chunker(int bytesMax) {
    this.bytesMax = bytesMax;
    this.buffer = new byte[bytesMax + 1];
  }

  /** Returns the next chunk of the stream. */
  Chunk read(InputStream content) throws IOException {
    filled += content.readNBytes(buffer, filled, buffer.length - filled);
    return take();
  }

  /** Passes all chunks of a snapshot to the sink, which may block. */
  void split(Snapshot snapshot, Consumer<Chunk> sink) throws IOException {
    OutputStream chunks =
        new OutputStream() {
          @Override
          public void write(int oneByte) {
            write(new byte[] {(byte) oneByte}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) {
            for (int done = 0; done < length; ) {
              int count = Math.min(buffer.length - filled, length - done);
              System.arraycopy(bytes, offset + done, buffer, filled, count);
              filled += count;
              done += count;
              if (filled == buffer.length) {
                sink.accept(take());
              }
            }
          }
        };
    snapshot.writeTo(new DataOutputStream(chunks));
    sink.accept(take());
  }

  private Chunk take() {
    boolean last = filled < buffer.length;
    int size = last ? filled : findBoundary();
    Bytes bytes = Bytes.wrap(Arrays.copyOf(buffer, size));
    filled -= size;
    System.arraycopy(buffer, size, buffer, 0, filled);
    return new Chunk(bytes, last);
  }

  private int findBoundary() {
    long threshold = Long.MAX_VALUE / (bytesMax / 4 + 1);
    long hash = 0; // of the last 64 bytes
    for (int i = Math.max(0, bytesMax / 2 - Long.SIZE); i < bytesMax; i++) {
      hash = (hash << 1) + GEAR[buffer[i] & 0xff];
      if ((hash >>> 1) < threshold && i >= bytesMax / 2) {
        return i + 1;
      }
    }
    return bytesMax;
  }

  private static long xorshift(long previous) {
    long next = previous ^ (previous << 13);
    next ^= next >>> 7;
    return next ^ (next << 17);
  }
}
