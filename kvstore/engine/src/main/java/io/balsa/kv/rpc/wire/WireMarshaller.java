package io.balsa.kv.rpc.wire;

import com.google.protobuf.CodedOutputStream;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Marshals responses that encode themselves. Parts of a message that are smaller than {@code bufferBytes} are combined
 * in a buffer; larger parts are passed to gRPC directly.
 */
public record WireMarshaller<T>(Function<T, WireMessage> encoder, int bufferBytes)
    implements Marshaller<T> {

  @Override
  public InputStream stream(T value) {
    return new MessageStream(encoder.apply(value), bufferBytes);
  }

  @Override
  public T parse(InputStream stream) {
    throw new UnsupportedOperationException("a server can't parse responses");
  }

  /**
   * An encoded message. Network connections call {@link #drainTo}; only in-process clients read the message as a
   * stream.
   */
  private static final class MessageStream extends InputStream implements Drainable, KnownLength {
    private final WireMessage message;
    private final int size;
    private final int bufferBytes;
    private @Nullable InputStream bytes;

    MessageStream(WireMessage message, int bufferBytes) {
      this.message = message;
      this.size = message.size();
      this.bufferBytes = bufferBytes;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      CodedOutputStream out = CodedOutputStream.newInstance(target, Math.min(size, bufferBytes));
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
        byte[] all = new byte[size];
        message.writeTo(CodedOutputStream.newInstance(all));
        bytes = new ByteArrayInputStream(all);
      }
      return bytes;
    }
  }
}
