package io.balsa.kv.server.grpc;

import com.google.protobuf.MessageLite;
import io.balsa.kv.model.WireMessage;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.state.range.EncodedRange;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call of the KV service that sends a long response only as fast as the {@link Scheduler} and the client allow. Other
 * calls of the connection aren't delayed. The connection must have the handler {@link MessagePieces}. Thread-safe.
 */
final class PacedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  /** The size up to which a response is never delayed. With the default limits, this includes all reads of single keys. */
  private static final int UNPACED_BYTES = 2 << 20;

  /** The smallest message that is paced. Such a message fills gRPC's buffer, so gRPC calls {@code onReady} after it. */
  private static final int MESSAGE_BYTES_MIN = 128 << 10;

  private final MethodDescriptor<Q, R> method;
  private final Scheduler scheduler;

  // The following fields are guarded by `this`.
  private final Deque<R> unsent = new ArrayDeque<>(0);
  private long responseBytes;

  /** The permission to send the first unsent message; null until it is requested. */
  private @Nullable CompletableFuture<Void> grant;

  private @Nullable Runnable deferredClose;

  private PacedCall(ServerCall<Q, R> call, MethodDescriptor<Q, R> method, Scheduler scheduler) {
    super(call);
    this.method = method;
    this.scheduler = scheduler;
  }

  /** Paces the KV service. Returns other services unchanged, because watches and backups aren't lists. */
  static ServerServiceDefinition pace(ServerServiceDefinition service, Scheduler scheduler) {
    if (!service.getServiceDescriptor().getName().equals(KVGrpc.SERVICE_NAME)) {
      return service;
    }
    List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    service.getMethods().forEach(method -> methods.add(pace(method, scheduler)));
    return GrpcServices.withMethods(service.getServiceDescriptor(), methods);
  }

  private static <Q, R> ServerMethodDefinition<Q, R> pace(
      ServerMethodDefinition<Q, R> definition, Scheduler scheduler) {
    MethodDescriptor<Q, R> method = definition.getMethodDescriptor();
    return ServerMethodDefinition.create(
        isRange(method) ? method.toBuilder().setType(MethodType.SERVER_STREAMING).build() : method,
        (call, headers) ->
            new PacedCall<>(call, method, scheduler)
                .start(definition.getServerCallHandler(), headers));
  }

  private static boolean isRange(MethodDescriptor<?, ?> method) {
    return method.getFullMethodName().equals(KVGrpc.getRangeMethod().getFullMethodName());
  }

  private Listener<Q> start(ServerCallHandler<Q, R> handler, Metadata headers) {
    return new SimpleForwardingServerCallListener<>(handler.startCall(this, headers)) {
      @Override
      public void onReady() {
        sendGranted();
        super.onReady();
      }

      @Override
      public void onCancel() {
        discard();
        super.onCancel();
      }
    };
  }

  @Override
  public MethodDescriptor<Q, R> getMethodDescriptor() {
    return method;
  }

  @Override
  public synchronized boolean isReady() {
    return unsent.isEmpty() && super.isReady();
  }

  @Override
  public synchronized void sendMessage(R message) {
    int bytes = sizeOf(message);
    responseBytes += bytes;
    if (unsent.isEmpty() && (responseBytes <= UNPACED_BYTES || bytes < MESSAGE_BYTES_MIN)) {
      super.sendMessage(message);
    } else if (!isCancelled()) {
      unsent.addAll(piecesOf(message));
      sendGranted();
    }
  }

  @SuppressWarnings("unchecked") // The pieces have the type of the message.
  private List<R> piecesOf(R message) {
    return isRange(method) && message instanceof EncodedRange range
        ? (List<R>) MessagePieces.of(range)
        : List.of(message);
  }

  private static int sizeOf(Object message) {
    return message instanceof WireMessage wire
        ? wire.size()
        : ((MessageLite) message).getSerializedSize();
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    deferredClose = () -> super.close(status, trailers);
    sendGranted();
  }

  private synchronized void sendGranted() {
    while (!unsent.isEmpty() && super.isReady()) {
      if (grant == null) {
        grant =
            scheduler.awaitBandwidth(GrpcCall.connection(this).peer(), sizeOf(unsent.element()));
      }
      if (!grant.isDone()) {
        var _ = grant.thenRun(this::sendGranted);
        return;
      }
      grant = null;
      super.sendMessage(unsent.remove());
    }
    Runnable close = deferredClose;
    if (unsent.isEmpty() && close != null) {
      deferredClose = null;
      close.run();
    }
  }

  private synchronized void discard() {
    unsent.clear();
    if (grant != null) {
      grant.cancel(false);
    }
  }
}
