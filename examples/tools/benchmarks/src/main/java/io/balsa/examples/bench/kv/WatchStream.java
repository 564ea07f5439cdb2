package io.balsa.examples.bench.kv;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.process.Await;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** A stream of watches that decodes only the number of events in each response. Its callbacks run on the connection's thread. */
public final class WatchStream {
  private static final MethodDescriptor<WatchRequest, Response> WATCH =
      AsyncCall.decoding(WatchGrpc.getWatchMethod(), WatchStream::decode);

  private enum Kind {
    CREATED,
    CANCELED,
    EVENTS
  }

  private record Response(Kind kind, int events) {}

  private static final Duration CREATE_DEADLINE = Duration.ofMinutes(1);

  private final ClientCall<WatchRequest, Response> call;
  private final AtomicInteger unconfirmed = new AtomicInteger();
  private volatile boolean closed;

  public WatchStream(ManagedChannel channel, IntConsumer onEvents, Consumer<String> onFailure) {
    Consumer<Response> onResponse =
        response -> {
          switch (response.kind()) {
            case CREATED -> unconfirmed.decrementAndGet();
            case CANCELED -> onFailure.accept("a watch was canceled");
            case EVENTS -> onEvents.accept(response.events());
          }
        };
    Consumer<Status> onEnd =
        status -> {
          if (!closed) {
            onFailure.accept("a watch has ended: " + status);
          }
        };
    call = AsyncCall.open(channel, WATCH, onResponse, onEnd);
  }

  /** Requests a watch, without waiting for its creation. */
  public void create(WatchCreateRequest.Builder watch) {
    unconfirmed.incrementAndGet();
    call.sendMessage(WatchRequest.newBuilder().setCreateRequest(watch).build());
  }

  void awaitCreated() {
    Await.until("the watches are created", CREATE_DEADLINE, () -> unconfirmed.get() == 0);
  }

  void close() {
    closed = true;
    call.cancel("the round is over", null);
  }

  private static Response decode(InputStream stream) throws IOException {
    // Reading from the stream directly would allocate a buffer of 4 KiB per message.
    CodedInputStream message = CodedInputStream.newInstance(stream.readNBytes(stream.available()));
    int events = 0;
    for (int tag = message.readTag(); tag != 0; tag = message.readTag()) {
      int field = WireFormat.getTagFieldNumber(tag);
      if (field == WatchResponse.CREATED_FIELD_NUMBER) {
        return new Response(Kind.CREATED, 0);
      }
      if (field == WatchResponse.CANCELED_FIELD_NUMBER) {
        return new Response(Kind.CANCELED, 0);
      }
      events += field == WatchResponse.EVENTS_FIELD_NUMBER ? 1 : 0;
      var _ = message.skipField(tag);
    }
    return new Response(Kind.EVENTS, events);
  }
}
