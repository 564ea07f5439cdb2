package io.balsa.raft.spi;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * The source of time, randomness and concurrency. Code that takes all three from a runtime runs on threads in
 * production ({@code ThreadRuntime}), and deterministically in virtual time in tests (the test kit's
 * {@code ManualRuntime}). A runtime and the objects that it returns are thread-safe.
 */
@SuppressWarnings("exports") // Applications don't need the annotations of Error Prone.
public interface RaftRuntime {
  /** Returns the monotonic nanoseconds since the runtime was created. Never negative, so {@code <} compares times. */
  long nanoTime();

  /** Returns the milliseconds since 1970 by the wall clock, which can jump. */
  long currentTimeMillis();

  /** Returns fast, predictable random numbers, for ids and jitter. */
  RandomGenerator random();

  /** Returns random numbers for secrets, such as tokens. */
  RandomGenerator secureRandom();

  /** Tells an operator where the calling thread runs. By default, this is unknown, so that a simulation repeats exactly. */
  default Origin origin() {
    return Origin.UNKNOWN;
  }

  /** Creates a {@link Lane}: a serial executor with timers. Threads have this name while they run its tasks. */
  Lane lane(String name);

  /** Creates a pool for blocking or CPU-heavy work, which runs at most {@code parallelism} tasks at the same time. */
  Pool pool(String name, int parallelism);

  /** Like {@link CompletableFuture#join}. For blocking methods such as {@code close}: virtual time passes meanwhile. */
  @CanIgnoreReturnValue
  <T> T join(CompletableFuture<T> future);

  /** Like {@link #join}, but with a timeout. Returns whether the future has completed, normally or not. */
  boolean await(CompletableFuture<?> future, Duration timeout) throws InterruptedException;

  /** Like {@link #await}, but an interrupt only ends the wait. The thread then keeps its interrupt flag. */
  @CanIgnoreReturnValue
  default boolean awaitQuietly(CompletableFuture<?> future, Duration timeout) {
    try {
      return await(future, timeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Starts tasks in the order of their submission, never within the submitting call. An idle pool occupies no thread,
   * and a task that blocks delays no other pool. If a task throws an exception, it is logged, and the pool continues.
   * The queue is unbounded: producers must limit their tasks.
   */
  interface Pool extends Executor, AutoCloseable {
    /** Submits a task, or returns false if the pool was shut down. */
    boolean tryExecute(Runnable task);

    /** Submits a task, or discards it if the pool was shut down. */
    @Override
    default void execute(Runnable task) {
      var _ = tryExecute(task);
    }

    /** Returns the number of submitted tasks that haven't begun. */
    int waiting();

    /** Returns whether the caller is a task of this pool. */
    boolean isCurrent();

    /**
     * Refuses further tasks and cancels all timers. Submitted tasks still run, and aren't interrupted. Idempotent.
     *
     * @return completes when the last task has ended
     */
    @CanIgnoreReturnValue
    CompletableFuture<Void> shutdown();

    /** Calls {@link #shutdown}, and blocks until the last task has ended, unless the caller is one of the tasks. */
    @Override
    void close();
  }

  /** A pool with timers that runs one task at a time. Each task sees the effects of the earlier ones. */
  interface Lane extends Pool {
    /** Runs a task on this serial executor after a delay. */
    @CanIgnoreReturnValue
    Timer schedule(Duration delay, Runnable task);

    /** Runs a task on this executor repeatedly, with this pause before each run, even if the task throws exceptions. */
    @CanIgnoreReturnValue
    Timer repeat(Duration pause, Runnable task);
  }

  /**
   * A thread, as a thread dump on its machine shows it.
   *
   * @param host the machine's name, which in Kubernetes is that of the pod
   * @param thread the thread's name and id, such as {@code worker-3 #41}
   */
  record Origin(String host, long pid, String thread) {
    public static final Origin UNKNOWN = new Origin("", 0, "");
  }

  /** A scheduled task. */
  @FunctionalInterface
  interface Timer {
    /** Prevents all runs that haven't begun. Idempotent. */
    void cancel();
  }
}
