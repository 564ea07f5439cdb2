package io.balsa.raft.server.client;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes the application's futures in order, on a thread that the client needs for nothing else. The limits of the pending
 * calls also bound its queue. Thread-safe.
 */
final class Completions implements Executor {
  /*
   * A continuation may wait for a thread that itself waits for a later call. Not even that call's timeout would end this
   * deadlock, and the keep-alives would preserve it. A runner that is stuck is therefore replaced. Its future is already
   * complete, so the order holds.
   */
  private static final Logger log = LoggerFactory.getLogger(Completions.class);

  private static final Duration PATIENCE = Duration.ofSeconds(5);
  private static final Duration CLOSE_PATIENCE = Duration.ofMillis(500);
  private static final int THREADS_MAX = 1024;

  private final RaftRuntime runtime;
  private final RaftRuntime.Pool pool;
  private final RaftRuntime.Lane timers;

  // The following fields are guarded by the monitor of this object.
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  /** Identifies the only thread that may take tasks from the queue; null if there is none. */
  private @Nullable Object runner;

  private long turns;
  private boolean isWatching;

  Completions(RaftRuntime runtime, RaftRuntime.Lane timers) {
    this.runtime = runtime;
    this.pool = runtime.pool("balsa-results", THREADS_MAX);
    this.timers = timers;
  }

  @Override
  public void execute(Runnable task) {
    executeAll(List.of(task));
  }

  void executeAll(List<Runnable> more) {
    Runnable started;
    synchronized (this) {
      tasks.addAll(more);
      watch();
      if (runner != null) {
        return;
      }
      started = newRunner();
    }
    pool.execute(started); // outside of the monitor, which the woken thread needs first
  }

  private synchronized Runnable newRunner() {
    Object own = new Object();
    runner = own;
    return () -> {
      for (Runnable task = next(own); task != null; task = next(own)) {
        run(task);
      }
    };
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      log.error("failed to complete a call", e);
    }
    var _ = Thread.interrupted(); // It must not affect another continuation.
  }

  private synchronized @Nullable Runnable next(Object own) {
    if (runner != own) {
      return null;
    }
    turns++;
    if (tasks.isEmpty()) {
      runner = null;
    }
    return tasks.poll();
  }

  private void watch() {
    if (!isWatching && !tasks.isEmpty()) {
      isWatching = true;
      long turnsBefore = turns;
      timers.schedule(PATIENCE, () -> replaceIfStuck(turnsBefore));
    }
  }

  private synchronized void replaceIfStuck(long turnsBefore) {
    if (turns == turnsBefore && pool.waiting() == 0) {
      log.warn(
          "a continuation has delayed this client's results for {} s; they continue on another thread. Run slow continuations on an executor, as in thenApplyAsync",
          PATIENCE.toSeconds());
      pool.execute(newRunner());
    }
    isWatching = false;
    watch();
  }

  /**
   * Waits briefly for the submitted tasks. If they are stuck, continues them on a new thread at once, because a closing client
   * can't wait for the timer that usually does this.
   */
  void flush() {
    synchronized (this) {
      if (runner == null) {
        return;
      }
    }
    CompletableFuture<Void> reached = new CompletableFuture<>();
    execute(() -> reached.complete(null));
    if (pool.isCurrent() || !runtime.awaitQuietly(reached, CLOSE_PATIENCE)) {
      pool.execute(newRunner());
    }
  }
}
