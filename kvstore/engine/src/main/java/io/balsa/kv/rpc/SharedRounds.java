package io.balsa.kv.rpc;

import io.balsa.kv.api.KvException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets any number of requests share a read barrier, of which one runs at a time. A request that arrives during a round waits for
 * the next one, because a round only proves something about the time when it started. Thread-safe; never blocks.
 */
public final class SharedRounds<T> {
  private final Supplier<CompletableFuture<T>> rounds;

  /** The requests in the order of their arrival, each with the number of its round. Guarded by this, like the next two fields. */
  private final Map<CompletableFuture<T>, Long> waiting = new LinkedHashMap<>();

  private long nextRound;
  private boolean isRunning;

  /** @param rounds starts a round; must not throw */
  public SharedRounds(Supplier<CompletableFuture<T>> rounds) {
    this.rounds = rounds;
  }

  /**
   * Returns the outcome of a round that starts after this call. Cancelling the future frees its memory at once, whereas a round can
   * last for seconds.
   */
  public CompletableFuture<T> next() {
    CompletableFuture<T> request = new CompletableFuture<>();
    var _ = request.whenComplete((value, failure) -> forget(request));
    synchronized (this) {
      waiting.put(request, nextRound);
      if (isRunning) {
        return request;
      }
      isRunning = true;
    }
    runRounds();
    return request;
  }

  private synchronized void forget(CompletableFuture<T> request) {
    waiting.remove(request);
  }

  /**
   * Runs one read barrier after another while requests wait. Uses a loop for barriers that complete at once, because a recursion
   * would grow for as long as other threads add requests.
   */
  private void runRounds() {
    CompletableFuture<?> ended;
    do {
      long round;
      synchronized (this) {
        isRunning = !waiting.isEmpty();
        if (!isRunning) {
          return;
        }
        round = nextRound++;
      }
      ended = rounds.get().whenComplete((value, failure) -> endRound(round, value, failure));
    } while (ended.isDone());
    var _ = ended.whenComplete((value, failure) -> runRounds());
  }

  private void endRound(long round, T value, @Nullable Throwable failure) {
    List<CompletableFuture<T>> requests;
    synchronized (this) {
      requests =
          waiting.entrySet().stream()
              .takeWhile(request -> request.getValue() <= round)
              .map(Map.Entry::getKey)
              .toList();
    }
    for (CompletableFuture<T> request : requests) {
      if (failure == null) {
        request.complete(value);
      } else {
        request.completeExceptionally(KvException.unwrap(failure));
      }
    }
  }
}
