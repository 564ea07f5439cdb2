package io.balsa.kv.state;

import io.balsa.kv.state.history.StatePublisher;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.NodeStoppedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the number of current keys. The first request after a start or a restore scans the keys. From then on, the
 * changes of each batch keep the number exact, so it needs no row. Thread-safe.
 */
final class KeyTotal {
  private final StatePublisher publisher;
  private final Object applyLock;

  /** The keys that batches have created since the start, minus those that they have deleted. */
  private final AtomicLong added = new AtomicLong();

  /** The number of keys minus {@link #added}; null until the first request. Guarded by this. */
  private @Nullable CompletableFuture<Long> offset;

  private volatile boolean isClosed;

  /** @param applyLock held by the apply thread while it publishes a state and calls {@link #add} or {@link #reset} */
  KeyTotal(StatePublisher publisher, Object applyLock) {
    this.publisher = publisher;
    this.applyLock = applyLock;
  }

  void add(long keys) {
    added.addAndGet(keys);
  }

  /** Discards the result of the scan, because a snapshot has replaced the state. */
  synchronized void reset() {
    offset = null;
  }

  /** Returns the number of keys, and starts the scan if necessary. Doesn't block. */
  synchronized CompletableFuture<Long> get(Executor scanner) {
    if (offset == null || offset.isCompletedExceptionally()) {
      offset = CompletableFuture.supplyAsync(this::scanOffset, scanner);
    }
    return offset.thenApply(keys -> keys + added.get());
  }

  private long scanOffset() {
    StoreSnapshot snapshot;
    long keys;
    synchronized (applyLock) {
      snapshot = publisher.retain().snapshot();
      keys = -added.get();
    }
    Span all = Tables.allLatest();
    try (snapshot;
        StoreCursor rows = snapshot.uncachedCursor(all.fromKey(), all.toKey())) {
      while (rows.next()) {
        if (isClosed) {
          throw new NodeStoppedException("the state is closed");
        }
        keys++;
      }
    }
    return keys;
  }

  /** Ends a running scan without waiting for it. */
  void close() {
    isClosed = true;
  }
}
