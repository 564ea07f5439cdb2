package io.balsa.kv.lease;

import io.balsa.kv.call.BidiCall;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A client's keep-alive stream. Sends one response per request, in order, with up to {@link #WINDOW} requests in
 * flight. Thread-safe.
 */
final class KeepAliveStream {
  static final int WINDOW = 128;

  private final BidiCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call;
  private final Function<LeaseKeepAliveRequest, CompletableFuture<LeaseKeepAliveResponse>> renew;

  // The following fields are guarded by `this`.
  private final Deque<CompletableFuture<LeaseKeepAliveResponse>> inFlight = new ArrayDeque<>();

  /** The number of further requests to accept when the client has read enough responses. */
  private int deferredRequests;

  private boolean isHalfClosed;

  private KeepAliveStream(
      BidiCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call,
      Function<LeaseKeepAliveRequest, CompletableFuture<LeaseKeepAliveResponse>> renew) {
    this.call = call;
    this.renew = renew;
  }

  static void start(
      BidiCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call,
      Function<LeaseKeepAliveRequest, CompletableFuture<LeaseKeepAliveResponse>> renew) {
    KeepAliveStream stream = new KeepAliveStream(call, renew);
    call.receive(stream::onRequest, stream::onHalfClose);
    call.onReady(stream::acceptDeferred);
    call.pull(WINDOW);
  }

  private void onRequest(LeaseKeepAliveRequest request) {
    CompletableFuture<LeaseKeepAliveResponse> renewal = renew.apply(request);
    synchronized (this) {
      inFlight.add(renewal);
    }
    var unused = renewal.whenComplete((response, failure) -> sendCompleted());
  }

  private synchronized void onHalfClose() {
    isHalfClosed = true;
    sendCompleted();
  }

  private synchronized void sendCompleted() {
    while (!inFlight.isEmpty() && inFlight.element().isDone()) {
      var unused = inFlight.remove().whenComplete(this::send);
    }
    if (isHalfClosed && inFlight.isEmpty()) {
      call.complete();
    }
  }

  /** Accepts no requests while the client doesn't read, because the transport buffers any number of unread responses. */
  private synchronized void acceptDeferred() {
    if (deferredRequests > 0 && call.isReady()) {
      int accepted = deferredRequests;
      deferredRequests = 0;
      call.pull(accepted);
    }
  }

  private void send(LeaseKeepAliveResponse response, Throwable failure) {
    if (failure == null) {
      call.send(response);
      deferredRequests++;
      acceptDeferred();
    } else {
      call.fail(failure);
    }
  }
}
