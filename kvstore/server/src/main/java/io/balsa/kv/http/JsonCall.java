package io.balsa.kv.http;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.balsa.kv.api.ApiServices;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.Connection;
import io.balsa.kv.call.EncodedRequest;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.http.json.JsonBody;
import io.balsa.kv.http.json.JsonResponses;
import io.balsa.kv.model.WireMessage;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.CallStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The transport of a call whose messages are JSON. Subclasses frame the messages. For back-pressure, only one request is
 * parsed ahead of the handler, and the call is ready only when the socket has accepted all responses.
 *
 * <p>JSON is parsed and printed in tasks on the gateway's threads. The tasks of a call run one at a time. Only they access
 * its mutable fields and call its package-private methods, except {@link #run}.
 */
abstract class JsonCall implements CallTransport {
  /** A response is in memory encoded, as a parsed message, and as JSON, which can be twice as long. */
  private static final int RESPONSE_COPIES = 4;

  final Rpc rpc;
  final ByteBufAllocator alloc;
  private final JsonGateway gateway;
  private final ApiServices.Prototypes prototypes;
  private final Connection connection;
  private final ClientSession session;
  private final Map<String, String> headers;
  private final long exchangeBytes;
  private final Executor tasks;
  private final AtomicInteger unsentResponses = new AtomicInteger();
  private final Queue<JsonBody> input = new ArrayDeque<>();
  private @Nullable Listener listener;
  private @Nullable EncodedRequest nextRequest;
  private @Nullable Object singleResponse;
  private int pulledRequests;
  private boolean hasDelivered;
  private boolean isHalfClosed;
  private boolean isClosed;

  JsonCall(
      JsonGateway gateway,
      JsonGateway.Route route,
      HttpExchange exchange,
      Map<String, String> headers) {
    this.gateway = gateway;
    this.rpc = route.rpc();
    this.prototypes = route.prototypes();
    this.alloc = exchange.alloc();
    // Don't derive a user from the client certificate, because browsers present it for the requests
    // of every web page.
    this.connection = new Connection(exchange.client(), null, null, null, RESPONSE_COPIES);
    this.headers = headers;
    this.exchangeBytes = exchange.heapBytes();
    this.session = exchange.session();
    this.tasks = MoreExecutors.newSequentialExecutor(gateway.threads());
  }

  @Override
  public final boolean lacksCertificate() {
    return gateway.lacksCertificate();
  }

  /** Called when no received request waits for the handler. */
  abstract void onInputConsumed();

  /** Called for an invalid request that follows valid ones. By default, fails the call. */
  void onInvalidLaterRequest(CallException invalid) {
    throw invalid;
  }

  /** Sends a response of a stream. The future completes when the socket has accepted it. */
  abstract CompletableFuture<Void> write(ByteBuf line);

  /** Sends the response of a unary call, and calls {@link #end} when the socket has accepted it. */
  abstract void respond(ByteBuf json);

  /** Sends an error, or the end of a stream. */
  abstract void finish(CallStatus status);

  /** Submits a task. If the task throws an exception, the call fails. Thread-safe. */
  final void run(Runnable task) {
    tasks.execute(() -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        closeWith(CallStatus.of(e));
      }
    });
  }

  /** Dispatches the call, unless the first request that was already received is invalid. */
  final void start() {
    parseNext();
    listener = gateway.dispatcher().start(rpc, this);
    deliver();
  }

  final boolean hasStarted() {
    return listener != null;
  }

  final boolean isClosed() {
    return isClosed;
  }

  /** Accepts a sequence of JSON objects. A call with a single request ignores further ones. */
  final void receive(byte[] json) {
    if (!isHalfClosed && !isClosed) {
      input.add(
          new JsonBody(
              json,
              prototypes.request(),
              count -> gateway.dispatcher().requestLimit().checkElements(rpc, count)));
    }
    deliver();
  }

  private void deliver() {
    while (listener != null && !isClosed) {
      parseNext();
      EncodedRequest request = nextRequest;
      if (request == null) {
        onInputConsumed();
      }
      if (request == null || pulledRequests == 0) {
        return;
      }
      nextRequest = null;
      pulledRequests--;
      hasDelivered = true;
      listener.onRequest(request);
      if (!rpc.has(Rpc.Trait.BIDI)) {
        halfClose();
      }
    }
  }

  private void parseNext() {
    while (nextRequest == null && !input.isEmpty()) {
      try {
        nextRequest = input.element().next().map(this::encode).orElse(null);
      } catch (InvalidProtocolBufferException e) {
        CallException invalid =
            new CallException(Code.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        if (!hasDelivered) {
          throw invalid;
        }
        input.clear();
        onInvalidLaterRequest(invalid);
        return;
      }
      if (nextRequest == null) {
        input.remove();
      }
    }
  }

  private EncodedRequest encode(Message request) {
    if (request.getSerializedSize() > gateway.messageBytesMax()) {
      throw new CallException(
          Code.RESOURCE_EXHAUSTED,
          "grpc: received message larger than max (%d vs. %d)"
              .formatted(request.getSerializedSize(), gateway.messageBytesMax()));
    }
    return EncodedRequest.of(request);
  }

  /** Tells the handler that no request follows. Idempotent. */
  final void halfClose() {
    if (!isHalfClosed) {
      isHalfClosed = true;
      input.clear();
      Objects.requireNonNull(listener).onHalfClose();
    }
  }

  @Override
  public final void pull(int requests) {
    run(() -> {
      pulledRequests += requests;
      deliver();
    });
  }

  @Override
  public final boolean isReady() {
    return unsentResponses.get() == 0;
  }

  @Override
  public final void send(Object response) {
    unsentResponses.incrementAndGet();
    run(() -> {
      if (rpc.isUnary()) {
        singleResponse = response;
      } else if (!isClosed) {
        var _ =
            write(JsonResponses.ofStream(decode(response), alloc))
                .whenComplete((sent, failure) -> run(failure == null ? this::onSent : this::end));
      }
    });
  }

  private void onSent() {
    if (unsentResponses.decrementAndGet() == 0) {
      Objects.requireNonNull(listener).onReady();
    }
  }

  private Message decode(Object response) {
    try {
      return response instanceof WireMessage wire
          ? prototypes.response().getParserForType().parseFrom(wire.toByteArray())
          : (Message) response;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public final void close(CallStatus status) {
    run(() -> closeWith(status));
  }

  /** Sends the outcome of the call, unless it has one already. */
  final void closeWith(CallStatus status) {
    Object response = singleResponse;
    singleResponse = null;
    if (isClosed) {
      return;
    }
    if (status.isOk() && response != null) {
      ByteBuf json = JsonResponses.single(decode(response), alloc);
      isClosed = true;
      Objects.requireNonNull(listener).onConverted(json.capacity());
      respond(json);
    } else {
      end();
      finish(status);
    }
  }

  /** Releases the call, and cancels it if it is still open. Idempotent. */
  void end() {
    isClosed = true;
    input.clear();
    if (listener != null) {
      listener.onEnd();
    }
  }

  @Override
  public final Connection connection() {
    return connection;
  }

  @Override
  public final @Nullable String header(String name) {
    return headers.get(name);
  }

  @Override
  public final long retainedBytes(int requestBytes) {
    return exchangeBytes + (long) RETAINED_COPIES * requestBytes;
  }

  /** Returns 0, because the HTTP connection has already reserved the memory of the headers. */
  @Override
  public final long headerBytes() {
    return 0;
  }

  @Override
  public final boolean isAnonymous() {
    return session.isAnonymous();
  }

  @Override
  public final void onUser() {
    session.onUser();
  }
}
