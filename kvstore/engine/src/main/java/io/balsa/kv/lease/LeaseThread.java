package io.balsa.kv.lease;

import io.balsa.kv.model.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background thread for leases. Calls {@link Lessor#tick} periodically, runs the lessor's longer tasks, and retries
 * requests that failed because there was no leader. Thread-safe. The task queue has no fixed capacity, but the number
 * of requests in flight limits its length.
 */
public final class LeaseThread implements Executor, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseThread.class);

  private final ScheduledThreadPoolExecutor executor;

  public LeaseThread() {
    executor = DaemonThreads.scheduler("lessor");
    executor.setRemoveOnCancelPolicy(true);
  }

  /** Calls {@link Lessor#tick} periodically. Failures are logged and don't prevent later ticks. */
  public void startTicking(Lessor lessor, Duration tick) {
    var unused =
        executor.scheduleWithFixedDelay(
            () -> {
              try {
                lessor.tick();
              } catch (RuntimeException e) {
                LOG.error("failed to expire leases; retrying at the next tick", e);
              }
            },
            tick.toNanos(),
            tick.toNanos(),
            TimeUnit.NANOSECONDS);
  }

  /** Runs a task that would block Raft's or gRPC's threads for too long. */
  @Override
  public void execute(Runnable task) {
    executor.execute(task);
  }

  /** Runs a task after a delay. Returns false if this thread is closed. */
  boolean schedule(Duration delay, Runnable task) {
    try {
      var unused = executor.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (RejectedExecutionException closed) {
      LOG.trace("rejected a retry: the lease thread is closed", closed);
      return false;
    }
  }

  /** Stops the periodic ticks and rejects new tasks. Retries that are already scheduled still run. Idempotent. */
  @Override
  public void close() {
    executor.setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
    executor.shutdown();
  }
}
