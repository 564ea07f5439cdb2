package io.balsa.raft.driver;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.retry.Backoff;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The backoff of a storage call that fails because the disk is full. While a node's log waits for disk space, the node
 * acknowledges no entries. If it is the leader, it transfers its leadership. Used by one thread at a time.
 */
final class StorageRetry {
  private static final Logger log = LoggerFactory.getLogger(StorageRetry.class);

  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(250), Duration.ofSeconds(4));
  private static final long LOG_INTERVAL_MILLIS = 60_000;

  /** The purpose of the failing call; null if the last call has succeeded. */
  private volatile @Nullable String failing;

  private int retries;
  private long unloggedMillis;

  /**
   * Returns the time after which the call must be repeated.
   *
   * @param what the purpose of the call, for log messages such as "can't write the log"
   */
  Duration onFailure(String what, StorageException.Retryable cause) {
    if (failing == null || unloggedMillis > LOG_INTERVAL_MILLIS) {
      log.warn(
          "can't {}: {}. Free up disk space; the node then continues automatically",
          what,
          cause.getMessage());
      unloggedMillis = 0;
    }
    Duration pause = BACKOFF.pause(retries++);
    unloggedMillis += pause.toMillis();
    failing = what;
    return pause;
  }

  /** Returns whether the last call has failed. Thread-safe. */
  boolean isFailing() {
    return failing != null;
  }

  void onSuccess() {
    if (failing != null) {
      log.info("disk space is available again: continuing to {}", failing);
      failing = null;
      retries = 0;
    }
  }
}
