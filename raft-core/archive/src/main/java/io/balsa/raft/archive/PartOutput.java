package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Snapshot;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** Splits a snapshot into parts of a fixed size. */
final class PartOutput extends OutputStream {
  private final ByteBuffer part;
  private final Sink sink;

  interface Sink {
    void accept(Bytes part) throws IOException;
  }

  private PartOutput(int partBytes, Sink sink) {
    this.part = ByteBuffer.allocate(partBytes);
    this.sink = sink;
  }

  static void split(Snapshot snapshot, int partBytes, Sink sink) throws IOException {
    PartOutput out = new PartOutput(partBytes, sink);
    snapshot.writeTo(new DataOutputStream(out));
    sink.accept(Bytes.copyOf(out.part.flip()));
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] source, int offset, int length) throws IOException {
    for (int done = 0; done < length; ) {
      if (!part.hasRemaining()) {
        sink.accept(Bytes.copyOf(part.flip()));
        part.clear();
      }
      int count = Math.min(length - done, part.remaining());
      part.put(source, offset + done, count);
      done += count;
    }
  }
}
