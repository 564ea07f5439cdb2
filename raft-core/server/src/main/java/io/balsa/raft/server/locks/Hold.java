package io.balsa.raft.server.locks;

import io.balsa.raft.server.wire.LocksWire.Request;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A request for a permit, from waiting to its release. {@code LockHold} documents its behavior. Thread-safe; no method blocks. */
public final class Hold {
  public static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

  final Request request;
  final Duration ttl;
  final Duration timeout;
  final CompletableFuture<Hold> acquired = new CompletableFuture<>();
  final CompletableFuture<Void> released = new CompletableFuture<>();

  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private final LockClient client;
  private final long requestedAt;
  private volatile boolean isLeadership;

  /** Whether the application has released this leadership, and the callbacks of {@link #lost} have returned. */
  private volatile boolean hasSteppedDown;

  // The following fields are guarded by the monitor of this object.
  private State state = new Waiting();
  private long token;

  /** The state of a lock request. It waits, is granted, and ends, in this order, but can also end without a grant. */
  private sealed interface State {}

  private record Waiting() implements State {}

  private record Held(LeaseValidity validity) implements State {}

  /** An administrator has taken the lock away, and the holder is about to be told. */
  private record Revoked() implements State {}

  private record Ended() implements State {}

  Hold(LockClient client, Request request, Duration ttl, Duration timeout) {
    this.client = client;
    this.request = request;
    this.ttl = ttl;
    this.timeout = timeout;
    this.requestedAt = client.clock.nanoTime();
  }

  /** Returns the time until this lock request times out. */
  long remainingNanos() {
    return timeout.toNanos() - (client.clock.nanoTime() - requestedAt);
  }

  public synchronized long token() {
    return token;
  }

  public synchronized boolean isValid() {
    return state instanceof Held held && held.validity().isValid();
  }

  public CompletableFuture<Void> lost() {
    return lost.copy();
  }

  public CompletableFuture<Void> release() {
    close();
    // A callback of lost() must not wait for the release, which is sent only after it returns.
    return lost.isDone() && !hasSteppedDown ? lost() : released.copy();
  }

  public void close() {
    end(null);
  }

  /** Returns a future that completes with this object when the lock is granted. Cancelling it withdraws the request. */
  public CompletableFuture<Hold> acquired() {
    return acquired;
  }

  /** Makes {@link #lost} complete at a release too, because a leader stops its background work there. */
  void markAsLeadership() {
    isLeadership = true;
  }

  long number() {
    return request.getNumber();
  }

  synchronized boolean isEnded() {
    return state instanceof Ended;
  }

  synchronized void grant(long granted, LeaseValidity validity) {
    if (state instanceof Waiting) {
      state = new Held(validity);
      token = granted;
    }
  }

  /** Makes the hold invalid at once, although {@link #lose} may have to wait for a thread. */
  synchronized void revoke(long granted) {
    if (!(state instanceof Ended)) {
      state = new Revoked();
      token = granted;
    }
  }

  /** Tells the application that its lock request was granted. */
  void deliver() {
    if (token() != 0) {
      acquired.complete(this);
    }
  }

  /** Takes the lock away from its holder, and tells the holder that its lease has ended. */
  void lose() {
    deliver(); // After a pause, the loss can overtake the delivery.
    end(new CancellationException("the lease of " + request.getName() + " has ended"));
  }

  /**
   * Releases the lock, or withdraws the request for it. Idempotent.
   *
   * @param cause null if the application has released the hold, or has given up waiting
   */
  void end(@Nullable Throwable cause) {
    synchronized (this) {
      if (state instanceof Ended) {
        return;
      }
      state = new Ended();
    }
    client.limitRelease(this);
    if (cause != null || isLeadership) {
      lost.complete(null); // The holder stops working before another one starts.
      hasSteppedDown = cause == null;
    }
    client.release(this);
    if (cause != null) {
      acquired.completeExceptionally(
          cause); // last, because a continuation may ask for the lock again
    }
  }
}
