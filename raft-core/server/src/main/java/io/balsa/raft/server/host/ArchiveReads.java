package io.balsa.raft.server.host;

import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Limits how long a restore or the lane of the {@link HostAgent} waits for object stores, whose calls may hang. */
final class ArchiveReads {
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration GET_TIMEOUT = Duration.ofMinutes(1);

  /** How long further reads fail at once while a timed-out call of an object store still hangs. */
  private static final long RETRY_NANOS = Duration.ofMinutes(5).toNanos();

  private final RaftRuntime runtime;
  private final RaftRuntime.Pool pool;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private volatile CompletableFuture<?> overdue = CompletableFuture.completedFuture(null);
  private volatile long overdueAt;

  /**
   * Reports that an object store has failed, or hasn't answered. Unlike damage or an error of a state machine, this may be
   * temporary.
   */
  static final class UnavailableException extends IOException {
    private static final long serialVersionUID = 1;

    private UnavailableException(String message) {
      super(message);
    }
  }

  ArchiveReads(RaftRuntime runtime) {
    this.runtime = runtime;
    // The pool has twice as many threads as a restore has parallel reads, because the wait for a
    // thread counts towards a read's timeout.
    this.pool = runtime.pool("balsa-archive-read", 32);
  }

  /** Returns a read-only view of a store, whose calls time out. */
  ObjectStore limit(ObjectStore store) {
    return new ObjectStore() {
      @Override
      public Optional<Bytes> get(String name) throws IOException {
        return call(GET_TIMEOUT, () -> store.get(name));
      }

      @Override
      public Page list(String prefix, String after, String token) throws IOException {
        return call(LIST_TIMEOUT, () -> store.list(prefix, after, token));
      }

      @Override
      public void put(String name, Bytes content) {
        throw new UnsupportedOperationException();
      }

      @Override
      public void delete(String name) {
        throw new UnsupportedOperationException();
      }
    };
  }

  /** Fails all present and later reads. Thread-safe. */
  void close() {
    closed.complete(null);
    pool.shutdown();
  }

  private <T> T call(Duration timeout, Callable<T> read) throws IOException {
    if (!overdue.isDone() && runtime.nanoTime() - overdueAt < RETRY_NANOS) {
      throw new UnavailableException("the object store still hasn't answered an earlier request");
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    pool.execute(() -> {
      try {
        result.complete(read.call());
      } catch (Exception e) {
        result.completeExceptionally(e);
      }
    });
    try {
      if (runtime.awaitQuietly(CompletableFuture.anyOf(result, closed), timeout)
          && result.isDone()) {
        return result.join();
      }
    } catch (CompletionException e) {
      throw new UnavailableException("the object store has failed: " + e.getCause());
    }
    overdueAt = runtime.nanoTime();
    overdue = result;
    throw new UnavailableException(
        closed.isDone()
            ? "the server is closing"
            : "the object store hasn't answered in " + timeout.toSeconds() + " s");
  }
}
