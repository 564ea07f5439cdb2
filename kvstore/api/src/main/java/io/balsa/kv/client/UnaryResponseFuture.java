package io.balsa.kv.client;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** Converts the response of a unary call into a future. */
final class UnaryResponseFuture<T> implements StreamObserver<T> {
  private final CompletableFuture<T> future = new CompletableFuture<>();

  /** @param method a method of an asynchronous stub */
  static <Q, R> CompletableFuture<R> call(BiConsumer<Q, StreamObserver<R>> method, Q request) {
    UnaryResponseFuture<R> response = new UnaryResponseFuture<>();
    method.accept(request, response);
    return response.future;
  }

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
    if (!future.isDone()) {
      onError(
          Status.UNAVAILABLE.withDescription("the member has ended the call").asRuntimeException());
    }
  }
}
