package io.balsa.kv.embedded;

import io.balsa.kv.api.KvError;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Converts the response of a unary call into a future. */
final class UnaryResponseFuture<T> implements StreamObserver<T> {
  private final CompletableFuture<T> future = new CompletableFuture<>();

  CompletableFuture<T> future() {
    return future;
  }

  @Override
  public void onNext(T value) {
    future.complete(value);
  }

  @Override
  public void onError(Throwable failure) {
    future.completeExceptionally(failure);
  }

  /** Fails the future if there was no response: a stopping server may end a call with status OK but no response. */
  @Override
  public void onCompleted() {
    future.completeExceptionally(KvError.LEADER_CHANGED.exception());
  }
}
