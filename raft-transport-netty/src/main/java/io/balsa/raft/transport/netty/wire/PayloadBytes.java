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
    return reveal.revealed.size() == wire.size() ? reveal.revealed : Bytes.wrap(wire.toByteArray());
  }

  /** Captures the array behind a {@link ByteString}, which has no accessor for it. Ignores all other representations. */
  private static final class Reveal extends ByteOutput {
    private Bytes revealed = Bytes.EMPTY;

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
      revealed = Bytes.wrap(value, offset, length);
    }

    @Override
    public void writeLazy(ByteBuffer value) {}

    @Override
    public void write(byte value) {}

    @Override
    public void write(byte[] value, int offset, int length) {}

    @Override
    public void write(ByteBuffer value) {}
  }
}
