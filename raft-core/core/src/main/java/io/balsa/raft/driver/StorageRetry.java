package io.balsa.raft.driver;

import io.balsa.raft.model.StorageException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a storage call that fails because the disk is full, until the call succeeds or the caller is stopped. While a
 * node's log waits for disk space, the node acknowledges no entries. If it is the leader, it transfers its leadership.
 */
final class StorageRetry {
  private static final Logger log = LoggerFactory.getLogger(StorageRetry.class);

  private static final long PAUSE_NANOS_MIN = Duration.ofMillis(250).toNanos();
  private static final long PAUSE_NANOS_MAX = Duration.ofSeconds(4).toNanos();
  private static final long POLL_NANOS = Duration.ofMillis(20).toNanos();
  private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private StorageRetry() {}

  /** A call that can be repeated after a {@link StorageException.Retryable}. */
  @FunctionalInterface
  interface StorageCall<T, E extends Exception> {
    T run() throws E;
  }

  /** A {@link StorageCall} without a result. */
  @FunctionalInterface
  interface StorageTask<E extends Exception> {
    void run() throws E;
  }

  /** Like {@link #call}, for a call without a result. */
  static <E extends Exception> void run(String what, BooleanSupplier isStopped, StorageTask<E> task)
      throws E {
    StorageRetry.<Boolean, E>call(
        what,
        isStopped,
        () -> {
          task.run();
          return true;
        });
  }

  /**
   * Blocks until the call succeeds.
   *
   * @param what the purpose of the call, for log messages such as "can't write the log"
   * @throws StorageException.Retryable if the caller is stopped first
   */
  static <T, E extends Exception> T call(
      String what, BooleanSupplier isStopped, StorageCall<T, E> call) throws E {
    long pauseNanos = PAUSE_NANOS_MIN;
    long loggedAt = 0;
    boolean isLogged = false;
    while (true) {
      try {
        T result = call.run();
        if (isLogged) {
          log.info("disk space is available again: continuing to {}", what);
        }
        return result;
      } catch (StorageException.Retryable e) {
        if (!isLogged || System.nanoTime() - loggedAt > LOG_INTERVAL_NANOS) {
          log.warn(
              "can't {}: {}. Free up disk space; the node then continues automatically",
              what,
              e.getMessage());
          loggedAt = System.nanoTime();
          isLogged = true;
        }
        if (!sleep(pauseNanos, isStopped)) {
          throw e;
        }
        pauseNanos = Math.min(2 * pauseNanos, PAUSE_NANOS_MAX);
      }
    }
  }

  /** Returns true after the given time, or false as soon as the caller is stopped. */
  private static boolean sleep(long nanos, BooleanSupplier isStopped) {
    long startedAt = System.nanoTime();
    while (!isStopped.getAsBoolean()) {
      long leftNanos = nanos - (System.nanoTime() - startedAt);
      if (leftNanos <= 0) {
        return true;
      }
      LockSupport.parkNanos(Math.min(leftNanos, POLL_NANOS));
    }
    return false;
  }
}
