package io.balsa.raft.transport.netty.wire;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Converts between {@link Bytes} and protobuf's {@link ByteString} without copying. Stateless and thread-safe. */
public final class PayloadBytes {
  private PayloadBytes() {}

  public static ByteString toWire(Bytes bytes) {
    return bytes.isEmpty() ? ByteString.EMPTY : bytes.readWith(UnsafeByteOperations::unsafeWrap);
  }

  public static Bytes fromWire(ByteString wire) {
    if (wire.isEmpty()) {
      return Bytes.EMPTY;
    }
    Reveal reveal = new Reveal();
    try {
      UnsafeByteOperations.unsafeWriteTo(wire, reveal);
    } catch (IOException e) {
      throw new AssertionError("reading from memory failed", e);
    }
    return reveal.revealed;
  }

  /**
   * Captures the array behind a {@link ByteString}, which has no accessor for it. A fragmented byte string arrives in
   * several calls, and its parts are joined. Byte strings that were parsed from a frame are never fragmented.
   */
  private static final class Reveal extends ByteOutput {
    private Bytes revealed = Bytes.EMPTY;

    @Override
    public void write(byte value) {
      append(Bytes.wrap(new byte[] {value}));
    }

    @Override
    public void write(byte[] value, int offset, int length) {
      append(Bytes.copyOf(ByteBuffer.wrap(value, offset, length)));
    }

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
      append(Bytes.wrap(value, offset, length));
    }

    @Override
    public void write(ByteBuffer value) {
      append(Bytes.copyOf(value));
    }

    @Override
    public void writeLazy(ByteBuffer value) {
      append(Bytes.copyOf(value));
    }

    private void append(Bytes more) {
      if (revealed.isEmpty()) {
        revealed = more;
        return;
      }
      byte[] joined = new byte[revealed.size() + more.size()];
      revealed.copyTo(joined, 0);
      more.copyTo(joined, revealed.size());
      revealed = Bytes.wrap(joined);
    }
  }
}
