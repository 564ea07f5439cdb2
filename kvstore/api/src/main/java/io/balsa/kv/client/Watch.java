package io.balsa.kv.client;

import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A running watch. If its member fails or loses its leader, it continues on another one after its last event. Thread-safe. */
public final class Watch implements AutoCloseable {
  private static final long RESUME_DELAY_MILLIS = 500;
  private static final Metadata.Key<String> REQUIRE_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private final ClusterChannel channel;
  private final WatchCreateRequest create;
  private final BiConsumer<Watch, WatchResponse> listener;
  private final boolean resumes;
  private final Context caller = Context.current();
  private final CompletableFuture<Watch> created = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final WatchPosition position;

  /** The current gRPC stream; null before the watch starts and after it ends. Guarded by this. */
  private @Nullable ClientCall<WatchRequest, WatchResponse> call;

  /** @param listener receives events, progress notifications and the cancellation */
  Watch(
      ClusterChannel channel,
      WatchCreateRequest create,
      BiConsumer<Watch, WatchResponse> listener) {
    this.channel = channel;
    this.create = create;
    this.listener = listener;
    this.resumes = channel.retries();
    this.position = new WatchPosition(create.getStartRevision());
  }

  /** The future completes when a member has created the watch. */
  CompletableFuture<Watch> start() {
    open();
    return created;
  }

  private synchronized void open() {
    if (hasEnded()) {
      return;
    }
    Metadata headers = new Metadata();
    if (resumes) {
      headers.put(REQUIRE_LEADER, "true");
    }
    var opened = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call = opened;
    opened.start(new Responses(opened), headers);
    opened.request(1);
    send(
        WatchRequest.newBuilder()
            .setCreateRequest(create.toBuilder().setStartRevision(position.restart())));
  }

  synchronized void send(WatchRequest.Builder request) {
    if (call != null) {
      call.sendMessage(request.build());
    }
  }

  /**
   * Returns a future that completes after {@link #close}. It fails if the watch ends earlier: with a
   * {@link io.grpc.StatusRuntimeException} if the client is closed, if the member stops and the client doesn't retry, or
   * if the next events have been compacted; or with the exception that the listener has thrown.
   */
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  boolean hasEnded() {
    return ended.isDone();
  }

  /** Ends the watch. The listener may still be running, but isn't called again. */
  @Override
  public void close() {
    ended.complete(null);
    cancel();
  }

  void fail(Throwable reason) {
    ended.completeExceptionally(reason);
    created.completeExceptionally(reason);
    cancel();
  }

  private synchronized void cancel() {
    if (call != null) {
      call.cancel("the watch is no longer needed", null);
      call = null;
    }
  }

  private void receive(WatchResponse response) {
    if (response.getCanceled()) {
      listener.accept(this, response);
      Status status = response.getCompactRevision() > 0 ? Status.OUT_OF_RANGE : Status.CANCELLED;
      fail(status.withDescription(response.getCancelReason()).asRuntimeException());
    } else if (response.getCreated()) {
      position.onCreated(response.getHeader().getRevision());
      created.complete(this);
    } else {
      position.advance(response).ifPresent(fresh -> listener.accept(this, fresh));
    }
  }

  /**
   * Returns whether the member has cancelled the stream, which it does to a slow reader if it needs the memory. A status that a
   * failure in this process has produced differs by having a cause.
   */
  private boolean isCancelledByMember(Status status) {
    return status.getCode() == Status.Code.CANCELLED
        && status.getCause() == null
        && !caller.isCancelled();
  }

  /**
   * Receives the responses of one watch stream, on one thread at a time. The next response arrives only after the listener has
   * returned.
   */
  private final class Responses extends ClientCall.Listener<WatchResponse> {
    private final ClientCall<?, ?> source;

    Responses(ClientCall<?, ?> source) {
      this.source = source;
    }

    @Override
    public void onMessage(WatchResponse response) {
      try {
        receive(response);
        source.request(1);
      } catch (RuntimeException | Error e) {
        fail(e);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      Status reason =
          status.isOk() ? Status.UNAVAILABLE.withDescription("the member ended the watch") : status;
      StatusRuntimeException failure = reason.asRuntimeException(trailers);
      if (resumes
          && created.isDone()
          && (StoreErrors.concernsMember(failure)
              || isCancelledByMember(reason)
              || channel.waitsAfter(failure))) {
        CompletableFuture.delayedExecutor(RESUME_DELAY_MILLIS, TimeUnit.MILLISECONDS)
            .execute(Watch.this::open);
      } else {
        fail(failure);
      }
    }
  }
}
