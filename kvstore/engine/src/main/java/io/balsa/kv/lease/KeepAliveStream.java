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
  static final int WINDOW = BidiCall.WINDOW;

  /** The number of renewals in flight whose memory counts as part of the call. More need a reservation. */
  static final int UNCOUNTED_WINDOW = 4;

  private final BidiCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call;
  private final Function<LeaseKeepAliveRequest, CompletableFuture<LeaseKeepAliveResponse>> renew;

  // The following fields are guarded by `this`.
  private final Deque<CompletableFuture<LeaseKeepAliveResponse>> inFlight = new ArrayDeque<>();

  /** Whether a request was pulled, but hasn't arrived yet. */
  private boolean isPulling = true;

  private int window = UNCOUNTED_WINDOW;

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
    call.onReady(stream::pullNext);
    call.pull(1);
  }

  private void onRequest(LeaseKeepAliveRequest request) {
    CompletableFuture<LeaseKeepAliveResponse> renewal = renew.apply(request);
    synchronized (this) {
      inFlight.add(renewal);
      isPulling = false;
    }
    var _ = renewal.whenComplete((response, failure) -> sendCompleted());
    pullNext();
  }

  private synchronized void onHalfClose() {
    isHalfClosed = true;
    sendCompleted();
  }

  private synchronized void sendCompleted() {
    while (!inFlight.isEmpty() && inFlight.element().isDone()) {
      var _ = inFlight.remove().whenComplete(this::send);
    }
    if (inFlight.isEmpty() && window > UNCOUNTED_WINDOW) {
      window = UNCOUNTED_WINDOW;
      call.memory().reservation().set(0);
    }
    if (isHalfClosed && inFlight.isEmpty()) {
      call.complete();
    } else {
      pullNext();
    }
  }

  /** Pulls the next request, unless the client isn't reading its responses: the transport would buffer any number of them. */
  private synchronized void pullNext() {
    if (!isPulling && call.isReady() && (inFlight.size() < window || tryWiden())) {
      isPulling = true;
      call.pull(1);
    }
  }

  private boolean tryWiden() {
    if (window == WINDOW
        || !call.memory().reservation().tryExtend(2L * window * BidiCall.REQUEST_BYTES)) {
      return false;
    }
    window *= 2;
    return true;
  }

  private void send(LeaseKeepAliveResponse response, Throwable failure) {
    if (failure == null) {
      call.send(response);

    } else {
      call.fail(failure);
    }
  }
}
