package io.balsa.kv.state.history;

import io.balsa.raft.model.NodeStoppedException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** The callers that wait until compacted history is removed. Thread-safe. */
final class RemovalWaiters {
  /** Futures by revision. Each one completes when the history before its revision has been removed. */
  private final NavigableMap<Long, List<CompletableFuture<Void>>> waiters = new TreeMap<>();

  private long removedBefore;
  private boolean isClosed;

  synchronized CompletableFuture<Void> add(long revision) {
    CompletableFuture<Void> future = new CompletableFuture<>();
    if (isClosed) {
      future.completeExceptionally(closed());
    } else if (removedBefore >= revision) {
      future.complete(null);
    } else {
      waiters.computeIfAbsent(revision, key -> new ArrayList<>()).add(future);
    }
    return future;
  }

  synchronized void onRemoved(long beforeRevision) {
    removedBefore = beforeRevision;
    var reached = waiters.headMap(removedBefore, true);
    for (List<CompletableFuture<Void>> group : reached.values()) {
      group.forEach(future -> future.complete(null));
    }
    reached.clear();
  }

  synchronized void fail(Throwable failure) {
    for (List<CompletableFuture<Void>> group : waiters.values()) {
      group.forEach(future -> future.completeExceptionally(failure));
    }
    waiters.clear();
  }

  /** Fails all current and future waiters. */
  synchronized void close() {
    isClosed = true;
    fail(closed());
  }

  private static NodeStoppedException closed() {
    return new NodeStoppedException("the state is closed");
  }
}
