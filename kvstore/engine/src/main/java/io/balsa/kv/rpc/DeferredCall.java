package io.balsa.kv.rpc;

import io.grpc.Context;
import io.grpc.ServerCall;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A call that starts when a future completes. Events that arrive before the start are queued. Thread-safe: events
 * arrive on the call's thread, and the call starts on the thread that completes the future.
 */
public final class DeferredCall<Q> extends ServerCall.Listener<Q> {
  // Guarded by this.
  private final Queue<Consumer<ServerCall.Listener<Q>>> pendingEvents = new ArrayDeque<>();
  private ServerCall.@Nullable Listener<Q> delegate;

  /** Runs {@code start} when the future completes, or rejects the call if it fails. Returns the listener for gRPC. */
  public DeferredCall<Q> startAfter(
      CompletableFuture<?> future, Supplier<ServerCall.Listener<Q>> start, ServerCall<Q, ?> call) {
    var unused =
        future.whenCompleteAsync(
            (result, failure) ->
                start(() -> failure == null ? start.get() : GrpcErrors.reject(call, failure)),
            Context.current().fixedContextExecutor(Runnable::run));
    return this;
  }

  private synchronized void start(Supplier<ServerCall.Listener<Q>> start) {
    ServerCall.Listener<Q> listener = start.get();
    delegate = listener;
    while (!pendingEvents.isEmpty()) {
      pendingEvents.remove().accept(listener);
    }
  }

  private synchronized void forward(Consumer<ServerCall.Listener<Q>> event) {
    if (delegate == null) {
      pendingEvents.add(event);
    } else {
      event.accept(delegate);
    }
  }

  @Override
  public void onMessage(Q message) {
    forward(listener -> listener.onMessage(message));
  }

  @Override
  public void onHalfClose() {
    forward(ServerCall.Listener::onHalfClose);
  }

  @Override
  public void onCancel() {
    forward(ServerCall.Listener::onCancel);
  }

  @Override
  public void onComplete() {
    forward(ServerCall.Listener::onComplete);
  }

  @Override
  public void onReady() {
    forward(ServerCall.Listener::onReady);
  }
}
