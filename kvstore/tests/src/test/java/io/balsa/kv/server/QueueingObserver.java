package io.balsa.kv.server;

import io.grpc.stub.StreamObserver;
import java.util.Queue;

/** Adds responses to a thread-safe queue and ignores the end of the stream. */
record QueueingObserver<T>(Queue<T> queue) implements StreamObserver<T> {
  @Override
  public void onNext(T value) {
    queue.add(value);
  }

  @Override
  public void onError(Throwable failure) {}

  @Override
  public void onCompleted() {}
}
