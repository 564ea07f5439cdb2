package io.balsa.kv.lease;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.rpc.GrpcErrors;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A client's keep-alive stream. Sends one response per request, in order, with up to {@link #WINDOW} requests in
 * flight. Thread-safe. The response observer isn't thread-safe, so it is only used while holding this object's lock.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
  static final int WINDOW = 128;

  private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;
  private final Function<LeaseKeepAliveRequest, CompletableFuture<LeaseKeepAliveResponse>> renew;
  private final Consumer<KeepAliveStream> onEnd;

  // The following fields are guarded by `this`.
  private final Deque<CompletableFuture<LeaseKeepAliveResponse>> inFlight = new ArrayDeque<>();

  /** The number of further requests to accept when the client has read enough responses. */
  private int deferredRequests;

  private boolean isHalfClosed;
  private boolean hasEnded;

  /** Must be called before the service method returns, because gRPC accepts no cancellation handler after that. */
  KeepAliveStream(
      ServerCallStreamObserver<LeaseKeepAliveResponse> call,
      Function<LeaseKeepAliveRequest, CompletableFuture<LeaseKeepAliveResponse>> renew,
      Consumer<KeepAliveStream> onEnd) {
    this.call = call;
    this.renew = renew;
    this.onEnd = onEnd;
    call.disableAutoRequest();
    call.setOnCancelHandler(this::cancel);
    call.setOnReadyHandler(this::acceptDeferred);
    call.request(WINDOW);
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    CompletableFuture<LeaseKeepAliveResponse> renewal = renew.apply(request);
    synchronized (this) {
      inFlight.add(renewal);
    }
    var unused = renewal.whenComplete((response, failure) -> sendCompleted());
  }

  @Override
  public void onError(Throwable failure) {
    cancel();
  }

  @Override
  public void onCompleted() {
    synchronized (this) {
      isHalfClosed = true;
    }
    sendCompleted();
  }

  private synchronized void cancel() {
    end();
  }

  /** Ends the stream with a "server stopped" error and ignores the results of renewals in flight. Idempotent. */
  synchronized void stop() {
    if (!hasEnded) {
      end();
      call.onError(GrpcErrors.of(KvError.SERVER_STOPPED));
    }
  }

  private synchronized void end() {
    hasEnded = true;
    inFlight.clear();
    onEnd.accept(this);
  }

  private synchronized void sendCompleted() {
    while (!hasEnded && !inFlight.isEmpty() && inFlight.element().isDone()) {
      var unused = inFlight.remove().whenComplete(this::send);
    }
    if (!hasEnded && isHalfClosed && inFlight.isEmpty()) {
      end();
      call.onCompleted();
    }
  }

  /** Accepts no requests while the client doesn't read, because gRPC buffers any number of unread responses. */
  private synchronized void acceptDeferred() {
    if (!hasEnded && deferredRequests > 0 && call.isReady()) {
      int accepted = deferredRequests;
      deferredRequests = 0;
      call.request(accepted);
    }
  }

  private void send(LeaseKeepAliveResponse response, Throwable failure) {
    if (failure == null) {
      call.onNext(response);
      deferredRequests++;
      acceptDeferred();
    } else {
      end();
      call.onError(GrpcErrors.of(failure));
    }
  }
}
