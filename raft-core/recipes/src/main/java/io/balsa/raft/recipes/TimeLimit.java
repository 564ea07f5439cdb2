package io.balsa.raft.recipes;

import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/**
 * The time limit of one call, which includes all retries. Immutable.
 *
 * @param call the object and the method, for messages
 * @param endNanos the value of {@link ObjectsClock#nanoTime} at which the call fails
 */
record TimeLimit(ObjectsClock clock, String call, Duration timeout, long endNanos) {
  /** The limit of calls whose outcome the caller must know. */
  static final Duration NONE = Duration.ofDays(36_500);

  long remainingNanos() {
    return endNanos - clock.nanoTime();
  }

  /** Fails the given future itself at the end, so that its owner also knows that the call has ended. */
  <V> CompletableFuture<V> on(CompletableFuture<V> future) {
    if (!future.isDone() && !timeout.equals(NONE)) {
      RaftRuntime.Timer timer =
          clock.after(remainingNanos(), () -> future.completeExceptionally(new TimeoutException()));
      var unused = future.whenComplete((result, failure) -> timer.cancel());
    }
    return future;
  }

  /** Returns whether a query can be repeated, for example because an election is in progress. */
  boolean allowsRetryAfter(Throwable failure) {
    return isTemporary(unwrap(failure)) && hasTimeLeft();
  }

  boolean hasTimeLeft() {
    return remainingNanos() > 0;
  }

  /** Returns the exception for the caller. */
  Throwable explain(Throwable failure, String situation) {
    Throwable cause = unwrap(failure);
    if (!(cause instanceof TimeoutException) && (!isTemporary(cause) || hasTimeLeft())) {
      return cause;
    }
    return new CallTimeoutException(
        "%s got no result within %s ms; %s".formatted(call, timeout.toMillis(), situation));
  }

  private static boolean isTemporary(Throwable failure) {
    return failure instanceof ReadFailedException read
        && read.reason() != RejectReason.OVERLOADED
        && read.reason() != RejectReason.NOT_A_MEMBER;
  }

  /** Returns the cause of a failure that a dependent future has wrapped. */
  static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
