package io.balsa.raft.server.client;

import io.balsa.raft.retry.Backoff;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Limits the memory of a client's pending commands and queries, and handles the deadlines and retries of the queries. Thread-safe. */
public final class Calls {
  static final Backoff BACKOFF = new Backoff(Duration.ofMillis(4), Duration.ofMillis(256));

  private static final long BYTES_MAX = 64L << 20;
  static final long OVERHEAD_BYTES = 512;

  /** Whether this thread completes a call, and so runs its continuations. */
  private static final ThreadLocal<Boolean> IS_COMPLETING = ThreadLocal.withInitial(() -> false);

  private final RaftRuntime.Lane lane;
  private final Set<Call<?>> pending = new LinkedHashSet<>();
  private long bytes;
  private boolean isClosed;

  /** Creates the exception of a call that ends without an outcome. */
  interface Failure {
    Throwable of(SessionException.Reason reason);
  }

  Calls(RaftRuntime.Lane lane) {
    this.lane = lane;
  }

  /**
   * Returns the memory that a call counts towards the client's limit. Calls of the locks count as 0: the locks limit their own
   * calls, and the application's load must not stop their renewals.
   */
  static long memoryOf(String group, int bytes) {
    return group.equals(GroupNames.LOCKS) ? 0 : bytes + OVERHEAD_BYTES;
  }

  /**
   * Returns the future for a call, which occupies memory until it completes. It has already failed if the call is refused.
   *
   * @param size the call's memory; 0 for a call that other calls need, which is never refused for lack of memory
   */
  synchronized <T> CompletableFuture<T> admit(long size, Failure failure) {
    if (isClosed || (size > 0 && bytes > 0 && bytes + size > BYTES_MAX)) {
      return CompletableFuture.failedFuture(
          failure.of(
              isClosed
                  ? SessionException.Reason.CLOSED
                  : SessionException.Reason.TOO_MANY_PENDING));
    }
    bytes += size;
    CompletableFuture<T> result = new Result<>();
    var _ = result.whenComplete((value, thrown) -> release(size));
    return result;
  }

  private synchronized void release(long size) {
    bytes -= size;
  }

  /**
   * Like {@link #admit}, and makes the first attempt. The call fails after the timeout, or when the client is closed.
   *
   * @param completer completes the future
   */
  <T> CompletableFuture<T> start(
      long size, Duration timeout, Executor completer, Failure failure, Consumer<Call<T>> attempt) {
    Call<T> call;
    synchronized (this) {
      call = new Call<>(admit(size, failure), completer, failure, attempt);
      if (call.result.isDone()) {
        return call.result;
      }
      pending.add(call);
    }
    var timer = lane.schedule(timeout, () -> call.abort(SessionException.Reason.TIMED_OUT));
    var _ =
        call.result.whenComplete((result, thrown) -> {
          timer.cancel();
          synchronized (this) {
            pending.remove(call);
          }
        });
    attempt.accept(call);
    return call.result;
  }

  void close() {
    List<Call<?>> aborted;
    synchronized (this) {
      isClosed = true;
      aborted = List.copyOf(pending);
    }
    aborted.forEach(call -> call.abort(SessionException.Reason.CLOSED));
  }

  /**
   * Throws an {@link IllegalStateException} if this thread runs a continuation of a call's future, where waiting for another call
   * would deadlock.
   */
  public static void requireMayBlock() {
    if (IS_COMPLETING.get()) {
      throw new IllegalStateException(
          "a continuation must not block, because its thread delivers the responses. Use an executor, as in thenApplyAsync. Nothing was changed");
    }
  }

  /**
   * A future whose continuations must not wait for another call of the client, because their own thread would have to complete
   * that call.
   */
  static final class Result<T> extends CompletableFuture<T> {
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
      return new Result<>();
    }

    @Override
    public T join() {
      requireMayWait();
      return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
      requireMayWait();
      return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit)
        throws InterruptedException, ExecutionException, TimeoutException {
      requireMayWait();
      return super.get(timeout, unit);
    }

    private void requireMayWait() {
      if (!isDone() && IS_COMPLETING.get()) {
        throw new IllegalStateException(
            "a continuation must not wait for a call, because its thread delivers the responses. Use thenCompose. The call continues");
      }
    }

    @Override
    public boolean complete(T value) {
      return completing(() -> super.complete(value));
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
      return completing(() -> super.completeExceptionally(failure));
    }

    private static boolean completing(BooleanSupplier completion) {
      boolean outer = IS_COMPLETING.get();
      IS_COMPLETING.set(true);
      try {
        return completion.getAsBoolean();
      } finally {
        IS_COMPLETING.set(outer);
      }
    }
  }

  final class Call<T> {
    final CompletableFuture<T> result;
    private final Executor completer;
    private final Failure failure;
    private final Consumer<Call<T>> attempt;
    private int attempts;

    private Call(
        CompletableFuture<T> result,
        Executor completer,
        Failure failure,
        Consumer<Call<T>> attempt) {
      this.completer = completer;
      this.result = result;
      this.failure = failure;
      this.attempt = attempt;
    }

    /** Schedules another attempt. */
    synchronized void retry() {
      lane.schedule(
          BACKOFF.pause(attempts++),
          () -> {
            if (!result.isDone()) {
              attempt.accept(this);
            }
          });
    }

    void succeed(T value) {
      completer.execute(() -> result.complete(value));
    }

    void fail(Throwable cause) {
      completer.execute(() -> result.completeExceptionally(cause));
    }

    private void abort(SessionException.Reason reason) {
      fail(failure.of(reason));
    }
  }
}
