package io.balsa.kv.request;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits a member's unapplied puts with {@code ignore_value}. Each copies a value whose size neither the quota nor the
 * limit of the log sees in advance. A backlog of them would fill every disk before the NOSPACE alarm behind it is applied.
 * Thread-safe; no method blocks.
 */
final class ValueCopyLimit {
  /** The last command may exceed it. */
  static final int COPIES_MAX = 16;

  private final Supplier<CompletableFuture<Void>> readBarrier;
  private final AtomicLong unapplied = new AtomicLong();

  /** The part of {@link #unapplied} whose outcome is unknown, and that no read barrier has followed yet. */
  private final AtomicLong unknown = new AtomicLong();

  ValueCopyLimit(Supplier<CompletableFuture<Void>> readBarrier) {
    this.readBarrier = readBarrier;
  }

  /** Starts a proposal and returns its future, or fails with a {@link TryAgainException}. */
  <T> CompletableFuture<T> tryPropose(long copies, Supplier<CompletableFuture<T>> propose) {
    if (unapplied.getAndUpdate(now -> now < COPIES_MAX ? now + copies : now) >= COPIES_MAX) {
      releaseUnknown();
      return CompletableFuture.failedFuture(new TryAgainException(KvError.TOO_MANY_REQUESTS));
    }
    CompletableFuture<T> proposal;
    try {
      proposal = propose.get();
    } catch (RuntimeException e) {
      proposal = CompletableFuture.failedFuture(e);
    }
    var unused =
        proposal.whenComplete(
            (result, failure) -> onEnd(copies, failure == null || isRefusal(failure)));
    return proposal;
  }

  private static boolean isRefusal(Throwable failure) {
    return KvException.unwrap(failure) instanceof KvException kv && kv.error() != KvError.TIMEOUT;
  }

  private void releaseUnknown() {
    long copies = unknown.getAndSet(0);
    if (copies > 0) {
      var unused =
          readBarrier.get().whenComplete((passed, failure) -> onEnd(copies, failure == null));
    }
  }

  private void onEnd(long copies, boolean isSettled) {
    if (isSettled) {
      unapplied.addAndGet(-copies);
    } else {
      unknown.addAndGet(copies);
    }
  }
}
