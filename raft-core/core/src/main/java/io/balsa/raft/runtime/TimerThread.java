package io.balsa.raft.runtime;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/** The thread "balsa-timer", which passes tasks to their executors when they are due. Thread-safe. */
final class TimerThread {
  /**
   * How long after a task's due time the timer thread waits for it to end before it submits the next task. Periodic tasks are
   * often due together, and would otherwise each keep a thread alive.
   */
  private static final long PATIENCE_NANOS = Duration.ofMillis(3).toNanos();

  /** The pause after an {@link OutOfMemoryError}. */
  static final long RETRY_NANOS = Duration.ofMillis(10).toNanos();

  private final ScheduledThreadPoolExecutor thread;

  // Only the timer thread accesses these fields.
  private CountDownLatch previousEnded = new CountDownLatch(0);
  private long previousDueAt;

  /** @param isDaemon whether the thread lets the JVM exit, and ends while there are no timers */
  TimerThread(boolean isDaemon) {
    thread =
        new ScheduledThreadPoolExecutor(
            1, body -> newThread(body, isDaemon), new ThreadPoolExecutor.DiscardPolicy());
    thread.setKeepAliveTime(1, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(isDaemon);
    thread.setRemoveOnCancelPolicy(true);
  }

  private static Thread newThread(Runnable body, boolean isDaemon) {
    Thread created = new Thread(body, "balsa-timer");
    created.setDaemon(isDaemon);
    return created;
  }

  Future<?> schedule(Duration delay, Executor lane, Runnable task) {
    long nanos = TimeUnit.NANOSECONDS.convert(delay);
    long dueAt = System.nanoTime() + nanos;
    AtomicBoolean started = new AtomicBoolean();
    CountDownLatch ended = new CountDownLatch(1);
    // Runs the task only once. An executor can throw after it has accepted the task, and the retry
    // then submits it again.
    Runnable once =
        () -> {
          if (!started.getAndSet(true)) {
            task.run();
            ended.countDown();
          }
        };
    return thread.schedule(() -> pass(lane, once, ended, dueAt), nanos, TimeUnit.NANOSECONDS);
  }

  /** Submits a due task to its executor. Retries while memory is exhausted, because a lost timer would go unnoticed. */
  private void pass(Executor lane, Runnable task, CountDownLatch ended, long dueAt) {
    while (!thread.isShutdown()) {
      try {
        long leftNanos = previousDueAt + PATIENCE_NANOS - System.nanoTime();
        var _ = previousEnded.await(leftNanos, TimeUnit.NANOSECONDS);
        lane.execute(task);
        previousEnded = ended;
        previousDueAt = dueAt;
        return;
      } catch (InterruptedException e) {
        return; // The runtime was closed.
      } catch (OutOfMemoryError e) {
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  void stop() {
    thread.shutdownNow();
  }
}
