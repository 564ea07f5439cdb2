package io.balsa.raft.recipes;

import io.balsa.raft.recipes.LockOperations.Request;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The possession of a lock, a permit or a leadership of {@link ReplicatedLocks}. Its lease is renewed in the background
 * until it is released. Thread-safe; no method blocks.
 */
public final class LockHold implements AutoCloseable {
  /*
   *   claim sent      next claim                       lost     earliest expiry
   *       ├───────────────┼──────────────────────────────┼───────────┼──►
   *       0              1/4                            4/5          1    TTL
   *
   * The holder counts from before its claim was sent, and the members count from after it was
   * applied. Only the result of a claim grants or extends the lease.
   */
  final CompletableFuture<LockHold> acquired = new CompletableFuture<>();
  final CompletableFuture<Void> ended = new CompletableFuture<>();
  final CompletableFuture<Void> released = new CompletableFuture<>();

  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private final ReplicatedObject<LockOperations> object;
  private final Request request;
  private final TimeLimit waiting;
  private final ObjectsClock clock;
  private final Executor callbacks;
  private final long ttlNanos;

  // The following fields are guarded by the monitor of this object.
  private long token;
  private long validUntil;
  private boolean isEnded;
  private @Nullable CompletableFuture<Void> lastClaim;
  private RaftRuntime.Timer renewal = () -> {};
  private RaftRuntime.Timer expiry = () -> {};

  LockHold(ReplicatedObject<LockOperations> object, Request request, Duration timeout) {
    this.object = object;
    this.request = request;
    this.waiting = object.connection().limit(request.name(), timeout);
    this.clock = waiting.clock();
    this.callbacks = object.connection().callbacks();
    this.ttlNanos = request.ttl().toNanos();
  }

  /** Returns the fencing token. It is unique, and higher than that of every earlier holder of a lock or leadership. */
  public synchronized long token() {
    return token;
  }

  /** Returns whether the lease is still certain. Reads the clock, so the answer is also right after a pause. */
  public synchronized boolean isValid() {
    return !isEnded && clock.nanoTime() < validUntil;
  }

  /**
   * Returns a future that completes if the hold ends without a {@link #release}: the lease couldn't be renewed, or the
   * objects or the election are closing. Unless this process is paused, that happens before another one can acquire.
   */
  public CompletableFuture<Void> lost() {
    return lost.copy();
  }

  /** Ends the hold. The future completes when the group knows it, or the lease is left to expire. Its continuations must not block. Idempotent. */
  public CompletableFuture<Void> release() {
    close();
    return lost.isDone() ? lost() : released.copy();
  }

  /** Like {@link #release}. */
  @Override
  public void close() {
    end(null);
  }

  /** @param previous completes when this process has released its earlier holds of the name */
  void start(CompletableFuture<?> previous) {
    RaftRuntime.Timer timeout =
        clock.after(
            Math.max(waiting.remainingNanos(), ttlNanos / 4),
            () -> callbacks.execute(() -> acquired.cancel(false)));
    var unused =
        acquired.whenComplete(
            (hold, failure) -> {
              timeout.cancel();
              if (hold != this) {
                close();
              }
            });
    var unusedClaim = previous.thenRun(() -> clock.after(0, this::claim));
  }

  private void claim() {
    CompletableFuture<Void> claim = new CompletableFuture<>();
    synchronized (this) {
      if (isEnded) {
        return;
      }
      lastClaim = claim;
    }
    long sentAt = clock.nanoTime();
    boolean mayWait = token() == 0 && waiting.hasTimeLeft();
    var unused =
        object
            .async(on -> on.claim(request, mayWait), request.ttl())
            .whenComplete(
                (granted, failure) -> {
                  claim.complete(null);
                  if (isTemporary(failure)) {
                    clock.retry(this::claim);
                  } else if (failure != null) {
                    callbacks.execute(() -> end(TimeLimit.unwrap(failure)));
                  } else if (granted == 0 && mayWait) {
                    awaitTurn();
                  } else {
                    onResult(granted, sentAt);
                  }
                });
  }

  private void awaitTurn() {
    long nanos = Math.max(1, Math.min(waiting.remainingNanos(), ttlNanos / 4));
    var unused =
        object
            .awaitChange(on -> on.isWaiting(request), true, Duration.ofNanos(nanos))
            .thenRun(this::claim);
  }

  private synchronized void onResult(long granted, long sentAt) {
    long age = clock.nanoTime() - sentAt;
    if (isEnded || granted == 0 || (token != 0 && (granted != token || !isValid()))) {
      callbacks.execute(this::lose);
      return;
    }
    renewal = clock.after(ttlNanos / 4 - age, this::claim);
    if (token != 0 || age < ttlNanos / 2) { // A late grant must be renewed before it is of use.
      token = granted;
      validUntil = sentAt + ttlNanos / 5 * 4;
      expiry.cancel();
      expiry = clock.after(validUntil - clock.nanoTime(), () -> callbacks.execute(this::lose));
      callbacks.execute(() -> acquired.complete(this));
    }
  }

  /** Ends the hold against the will of its holder. */
  void lose() {
    if (token() != 0) {
      acquired.complete(this); // After a pause, the loss can overtake the delivery.
    }
    end(new CancellationException("the lease of " + request.name() + " has ended"));
  }

  /** @param cause null if the application has released the hold, or has given up waiting */
  void end(@Nullable Throwable cause) {
    CompletableFuture<Void> claim;
    synchronized (this) {
      if (isEnded) {
        return;
      }
      isEnded = true;
      claim = lastClaim;
      renewal.cancel();
      expiry.cancel();
    }
    if (cause != null) {
      lost.complete(null);
    }
    ended.complete(null); // New requests now wait for the release, so callbacks of lost come first.
    if (claim == null) {
      released.complete(null);
    } else { // Concurrent commands take effect in any order.
      TimeLimit limit = object.connection().limit(request.name(), request.ttl());
      var unused = claim.thenRun(() -> sendRelease(limit));
    }
    if (cause != null) {
      acquired.completeExceptionally(
          cause); // last, because a continuation may ask for the lock again
    }
  }

  private void sendRelease(TimeLimit limit) {
    var unused =
        object
            .runAsync(on -> on.release(request), Duration.ofNanos(limit.remainingNanos()))
            .whenComplete(
                (done, failure) -> {
                  if (isTemporary(failure) && limit.hasTimeLeft() && object.connection().isOpen()) {
                    clock.retry(() -> sendRelease(limit));
                  } else {
                    released.complete(null);
                  }
                });
  }

  private static boolean isTemporary(@Nullable Throwable failure) {
    return (failure != null && TimeLimit.unwrap(failure) instanceof CallTimeoutException)
        || Connection.hasReason(failure, SessionException.Reason.EXPIRED)
        || Connection.hasReason(failure, SessionException.Reason.RESULT_EVICTED)
        || Connection.hasReason(failure, SessionException.Reason.TOO_MANY_PENDING);
  }
}
