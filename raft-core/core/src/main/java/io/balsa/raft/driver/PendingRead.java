package io.balsa.raft.driver;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A read that waits until the core has granted it a read index and this node has applied that index. Only the first
 * call that completes or fails the read has an effect. Thread-safe.
 */
final class PendingRead<T> {
  private final CompletableFuture<T> future;
  private final LongFunction<T> query;
  private final @Nullable Executor executor;
  private final AtomicBoolean finished = new AtomicBoolean();

  /** The reference count: one until the read is finished, and one more while it is in a queue of the apply thread. */
  private final AtomicInteger holds = new AtomicInteger(1);

  private final Runnable onReleased;
  private final long deadlineNanos;
  private boolean awaitsApply = true;

  /**
   * {@code query} receives the read index. {@code onReleased} is called once, when the read is finished and in no queue.
   *
   * @param executor may run the query instead of the apply thread; null if the query accesses the state machine
   */
  PendingRead(
      LongFunction<T> query,
      @Nullable Executor executor,
      CompletableFuture<T> future,
      long deadlineNanos,
      Runnable onReleased) {
    this.query = query;
    this.executor = executor;
    this.future = future;
    this.deadlineNanos = deadlineNanos;
    this.onReleased = onReleased;
  }

  CompletableFuture<T> future() {
    return future;
  }

  /**
   * Lets the read run on its executor as soon as its read index is known, without waiting until that index is applied. Call this
   * method before the read enters the inbox.
   */
  void skipApply() {
    awaitsApply = false;
  }

  boolean awaitsApply() {
    return awaitsApply;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  boolean isFinished() {
    return finished.get();
  }

  /** Increments the reference count before the read is added to a queue. Returns false if the read is already released. */
  boolean tryHold() {
    return holds.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
  }

  /** Decrements the reference count. Call this method after removing the read from the queue. */
  void release() {
    if (holds.decrementAndGet() == 0) {
      onReleased.run();
    }
  }

  /** Passes the read to its own executor, after the index is applied. Returns false if it needs the apply thread. */
  boolean tryRunOnExecutor(long readIndex) {
    if (executor == null) {
      return false;
    }
    try {
      executor.execute(() -> run(readIndex));
      return true;
    } catch (RuntimeException rejected) {
      return false;
    }
  }

  /** Runs the query, after the index is applied. */
  void run(long readIndex) {
    if (finish()) {
      try {
        future.complete(query.apply(readIndex));
      } catch (RuntimeException | Error e) {
        // A query doesn't change the state, so the node can continue after a failed query.
        future.completeExceptionally(e);
      }
    }
  }

  void fail(RuntimeException reason) {
    if (finish()) {
      future.completeExceptionally(reason);
    }
  }

  private boolean finish() {
    boolean first = finished.compareAndSet(false, true);
    if (first) {
      release();
    }
    return first;
  }
}
