package io.balsa.kv.server.grpc;

import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.model.WireMessage;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/** Marshals responses that {@linkplain WireMessage encode themselves}, and passes others to the generated marshaller. */
record WireMarshaller<R>(Marshaller<R> generated) implements Marshaller<Object> {
  /** Smaller parts of a message are combined in a buffer; larger ones are passed to gRPC directly. */
  private static final int BUFFER_BYTES = 1 << 10;

  @Override
  @SuppressWarnings("unchecked") // Handlers respond with the declared type.
  public InputStream stream(Object response) {
    return response instanceof WireMessage wire
        ? new MessageStream(wire)
        : generated.stream((R) response);
  }

  @Override
  public Object parse(InputStream stream) {
    throw new UnsupportedOperationException("a server can't parse responses");
  }

  /**
   * An encoded message. Network connections call {@link #drainTo}; only in-process clients read the message as a
   * stream.
   */
  private static final class MessageStream extends InputStream implements Drainable, KnownLength {
    private final WireMessage message;
    private final int size;
    private @Nullable InputStream bytes;

    MessageStream(WireMessage message) {
      this.message = message;
      this.size = message.size();
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      CodedOutputStream out = CodedOutputStream.newInstance(target, Math.min(size, BUFFER_BYTES));
      message.writeTo(out);
      out.flush();
      return size;
    }

    @Override
    public int read() throws IOException {
      return bytes().read();
    }

    @Override
    public int read(byte[] target, int from, int length) throws IOException {
      return bytes().read(target, from, length);
    }

    @Override
    public int available() throws IOException {
      return bytes == null ? size : bytes.available();
    }

    private InputStream bytes() throws IOException {
      if (bytes == null) {
        bytes = new ByteArrayInputStream(message.toByteArray());
      }
      return bytes;
    }
  }
}
