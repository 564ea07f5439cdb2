package io.balsa.raft.server.rpc;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Encodes messages with one copy of their payloads, and decodes them without any. */
public final class Protobuf {
  private Protobuf() {}

  public static Bytes encode(MessageLite.Builder message) {
    return Bytes.wrap(message.build().toByteArray());
  }

  /** @throws IllegalArgumentException if the message is malformed */
  public static <M> M decode(Parser<M> parser, Bytes encoded) {
    CodedInputStream in = wrap(encoded).newCodedInput();
    in.enableAliasing(true);
    try {
      return parser.parseFrom(in);
    } catch (IOException e) {
      throw new IllegalArgumentException("the message is malformed: " + e.getMessage(), e);
    }
  }

  public static ByteString wrap(Bytes bytes) {
    return bytes.readWith(UnsafeByteOperations::unsafeWrap);
  }

  public static Bytes unwrap(ByteString field) {
    ArrayFinder finder = new ArrayFinder();
    try {
      UnsafeByteOperations.unsafeWriteTo(field, finder);
    } catch (IOException e) {
      throw new AssertionError("reading from memory failed", e);
    }
    return finder.found.size() == field.size() ? finder.found : Bytes.wrap(field.toByteArray());
  }

  /** Receives the array behind a {@link ByteString}, which has no accessor for it. Ignores all other representations. */
  private static final class ArrayFinder extends ByteOutput {
    private Bytes found = Bytes.EMPTY;

    @Override
    public void writeLazy(byte[] array, int offset, int size) {
      found = Bytes.wrap(array, offset, size);
    }

    @Override
    public void writeLazy(ByteBuffer buffer) {}

    @Override
    public void write(byte value) {}

    @Override
    public void write(byte[] array, int offset, int size) {}

    @Override
    public void write(ByteBuffer buffer) {}
  }
}
