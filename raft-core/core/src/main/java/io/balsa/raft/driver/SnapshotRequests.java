package io.balsa.raft.driver;

import io.balsa.raft.model.NodeStoppedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The application's requests for a snapshot of one group. Requests that arrive while a snapshot is written wait for the
 * next one, because the current one may lack the latest commands. Thread-safe.
 */
final class SnapshotRequests {
  private List<CompletableFuture<Long>> waiting = new ArrayList<>();

  /** The requests that the snapshot in progress serves. */
  private List<CompletableFuture<Long>> running = new ArrayList<>();

  private @Nullable NodeStoppedException stopped;

  void add(CompletableFuture<Long> request) {
    NodeStoppedException reason;
    synchronized (this) {
      reason = stopped;
      if (reason == null) {
        waiting.add(request);
        return;
      }
    }
    request.completeExceptionally(reason);
  }

  synchronized boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Called when a snapshot starts, which then serves all waiting requests. */
  synchronized void onStarted() {
    running = waiting;
    waiting = new ArrayList<>();
  }

  /** Called when the state is durable. {@code index} is the last index that it contains. */
  void onDurable(long index) {
    takeRunning().forEach(request -> request.complete(index));
  }

  void onFailed(Throwable failure) {
    takeRunning().forEach(request -> request.completeExceptionally(failure));
  }

  /** Fails the requests that no snapshot serves yet. */
  void refuseWaiting(Supplier<RuntimeException> reason) {
    List<CompletableFuture<Long>> refused;
    synchronized (this) {
      refused = List.copyOf(waiting);
      waiting.clear();
    }
    refused.forEach(request -> request.completeExceptionally(reason.get()));
  }

  private synchronized List<CompletableFuture<Long>> takeRunning() {
    List<CompletableFuture<Long>> served = running;
    running = new ArrayList<>();
    return served;
  }

  /** Fails all pending and future requests. Idempotent. */
  void stop(NodeStoppedException reason) {
    List<CompletableFuture<Long>> pending = takeRunning();
    synchronized (this) {
      stopped = reason;
      pending.addAll(waiting);
      waiting.clear();
    }
    pending.forEach(request -> request.completeExceptionally(reason));
  }
}
