package io.balsa.kv.rpc.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ServerCall;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The long responses of a connection that bypass gRPC's buffers. Thread-safe.
 *
 * <p>gRPC copies a whole message to direct memory before it sends the first byte. For a list of 50 MB, this doubles the memory
 * and occupies a processor for up to 100 ms, mostly with page faults. gRPC therefore receives only a placeholder, which the
 * connection replaces with a view of the message. Netty then copies each frame when it writes the frame (decision 31).
 *
 * <pre>
 *   gRPC writes           │ header │ mark │ 1 │ ticket (8) │
 *   the client receives   │ header │ message …
 * </pre>
 */
public final class DeferredMessages {
  /** Shorter messages are copied. */
  private static final int BYTES_MIN = 2 << 20;

  /** Connections that can replace placeholders have this attribute. */
  public static final Attributes.Key<DeferredMessages> OF_CONNECTION =
      Attributes.Key.create("deferred messages");

  private static final Context.Key<Placeholder> PLACEHOLDER = Context.key("placeholder");

  /** In a {@link MessageBundle}, the byte after the mark is 0. */
  private static final byte KIND = 1;

  private static final int KIND_AT = MessageBundle.HEADER_BYTES + BundleMark.BYTES;

  private final AtomicLong tickets = new AtomicLong();
  private final Map<Long, List<ByteString>> partsByTicket = new ConcurrentHashMap<>();

  private record Placeholder(long ticket) implements WireMessage {
    @Override
    public int size() {
      return BundleMark.BYTES + 1 + Long.BYTES;
    }

    @Override
    public void writeTo(CodedOutputStream target) throws IOException {
      BundleMark.writeTo(target);
      target.write(KIND);
      target.writeFixed64NoTag(ticket);
    }
  }

  /**
   * Returns a unary call that defers a long response if its connection supports this. Must be called in the call's context.
   * The method's marshaller must use {@link #placeholderOr}.
   *
   * @param encoder returns the consecutive parts of an encoded response
   */
  public static <Q, R> ServerCall<Q, R> enableFor(
      ServerCall<Q, R> call, Function<R, List<ByteString>> encoder) {
    DeferredMessages messages = call.getAttributes().get(OF_CONNECTION);
    if (messages == null) {
      return call;
    }
    Context context = Context.current();
    return new SimpleForwardingServerCall<>(call) {
      @Override
      public void sendMessage(R response) {
        List<ByteString> parts = encoder.apply(response);
        if (sizeOf(parts) < BYTES_MIN) {
          call.sendMessage(response);
        } else {
          context
              .withValue(PLACEHOLDER, messages.add(parts, context))
              .run(() -> call.sendMessage(response));
        }
      }
    };
  }

  private static long sizeOf(List<ByteString> parts) {
    long bytes = 0;
    for (ByteString part : parts) {
      bytes += part.size();
    }
    return bytes;
  }

  private Placeholder add(List<ByteString> parts, Context call) {
    long ticket = tickets.incrementAndGet();
    partsByTicket.put(ticket, parts);
    call.addListener(ended -> partsByTicket.remove(ticket), Runnable::run);
    return new Placeholder(ticket);
  }

  /** Returns what a marshaller must write for the message that is being sent. */
  public static WireMessage placeholderOr(WireMessage message) {
    Placeholder placeholder = PLACEHOLDER.get();
    return placeholder == null ? message : placeholder;
  }

  /** Whether the buffer contains a placeholder with its header. */
  public static boolean isPlaceholder(ByteBuf frame) {
    int start = frame.readerIndex();
    return frame.readableBytes() == KIND_AT + 1 + Long.BYTES
        && BundleMark.isAt(frame, start + MessageBundle.HEADER_BYTES)
        && frame.getByte(start + KIND_AT) == KIND;
  }

  /** Turns a placeholder into the header of its message, and returns a view of the message; null if its call has ended. */
  public @Nullable ByteBuf resolve(ByteBuf placeholder) {
    int start = placeholder.readerIndex();
    List<ByteString> parts = partsByTicket.remove(placeholder.getLongLE(start + KIND_AT + 1));
    if (parts == null) {
      return null;
    }
    ByteBuf body =
        Unpooled.wrappedBuffer(
            parts.size(),
            parts.stream().map(ByteString::asReadOnlyByteBuffer).toArray(ByteBuffer[]::new));
    placeholder.writerIndex(start + 1).writeInt(body.readableBytes());
    return body;
  }
}
