package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.DaemonThreads;
import io.balsa.kv.state.KvStateMachine;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites database files on a separate thread to free the disk space of deleted data. A run may take minutes. All
 * requests that arrive during a run share the next run. Thread-safe.
 */
final class SpaceReclaimer implements AutoCloseable {
  private final KvStateMachine state;
  private final ThreadPoolExecutor thread;

  /** The queued run; null if there is none. */
  private @Nullable CompletableFuture<Void> queued;

  SpaceReclaimer(KvStateMachine state) {
    this.state = state;
    this.thread =
        DaemonThreads.pool(DaemonThreads.named("kv-reclaim"), 1, new LinkedBlockingQueue<>());
  }

  /** Queues a run, unless one is already queued, and returns a future that completes when the queued run has ended. */
  synchronized CompletableFuture<Void> reclaim() {
    if (queued != null) {
      return queued.copy();
    }
    CompletableFuture<Void> run = new CompletableFuture<>();
    try {
      thread.execute(() -> run(run));
    } catch (RejectedExecutionException closed) {
      return CompletableFuture.failedFuture(KvError.SERVER_STOPPED.exception());
    }
    queued = run;
    return run.copy();
  }

  private void run(CompletableFuture<Void> run) {
    synchronized (this) {
      queued = null;
    }
    try {
      state.reclaimSpace();
      run.complete(null);
    } catch (RuntimeException | Error e) {
      run.completeExceptionally(e);
    }
  }

  /** Cancels the queued run. The active run ends when the store is closed. */
  @Override
  public synchronized void close() {
    thread.shutdownNow();
    if (queued != null) {
      queued.completeExceptionally(KvError.SERVER_STOPPED.exception());
      queued = null;
    }
  }
}
