package io.balsa.kv.embedded;

import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A running watch. Thread-safe. */
public final class Watch implements AutoCloseable {
  private final CompletableFuture<Watch> created = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Consumer<WatchEvent> listener;
  private final StreamObserver<WatchRequest> requests;

  private Watch(Channel channel, WatchCreateRequest create, Consumer<WatchEvent> listener) {
    this.listener = listener;
    this.requests = WatchGrpc.newStub(channel).watch(new Responses());
    requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  /** The future completes when the member has created the watch. */
  static CompletableFuture<Watch> open(
      Channel channel, WatchCreateRequest create, Consumer<WatchEvent> listener) {
    return new Watch(channel, create, listener).created;
  }

  /**
   * Returns a future that completes after {@link #close}. It fails if the watch ends earlier: with a
   * {@link io.grpc.StatusRuntimeException} if the member stops or if the next events have been compacted, or with the
   * exception that the listener has thrown.
   */
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  /** Ends the watch. The listener may still be running, but isn't called again. */
  @Override
  public void close() {
    if (ended.complete(null)) {
      requests.onError(Status.CANCELLED.asException());
    }
  }

  /** Called by one thread at a time. The next response arrives only after the listener has returned. */
  private final class Responses implements StreamObserver<WatchResponse> {
    @Override
    public void onNext(WatchResponse response) {
      if (response.getCanceled()) {
        Status status = response.getCompactRevision() > 0 ? Status.OUT_OF_RANGE : Status.CANCELLED;
        fail(status.withDescription(response.getCancelReason()).asRuntimeException());
        return;
      }
      if (response.getCreated()) {
        created.complete(Watch.this);
      }
      for (var event : response.getEventsList()) {
        if (ended.isDone()) {
          return;
        }
        notifyListener(WatchEvent.of(event));
      }
    }

    private void notifyListener(WatchEvent event) {
      try {
        listener.accept(event);
      } catch (RuntimeException | Error e) {
        fail(e);
      }
    }

    private void fail(Throwable reason) {
      onError(reason);
      requests.onError(Status.CANCELLED.asException());
    }

    @Override
    public void onError(Throwable failure) {
      created.completeExceptionally(failure);
      ended.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      onError(Status.UNAVAILABLE.withDescription("the member ended the watch").asException());
    }
  }
}
