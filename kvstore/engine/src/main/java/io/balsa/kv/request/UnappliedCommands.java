package io.balsa.kv.request;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the cost of the commands that this member has proposed, but may not have applied. A limit that is checked against the
 * state doesn't see them. A command still counts after its call has timed out or was cancelled, until a read barrier has passed:
 * otherwise, clients that retry during a long command would build a backlog of any size. Thread-safe; no method blocks.
 */
public final class UnappliedCommands {
  private final Supplier<CompletableFuture<Void>> readBarrier;
  private final Supplier<RuntimeException> refusal;
  private final AtomicLong unapplied = new AtomicLong();

  /** The part of {@link #unapplied} whose outcome is unknown, and that no read barrier has followed yet. */
  private final AtomicLong unknown = new AtomicLong();

  public UnappliedCommands(
      Supplier<CompletableFuture<Void>> readBarrier, Supplier<RuntimeException> refusal) {
    this.readBarrier = readBarrier;
    this.refusal = refusal;
  }

  /** Starts a proposal and returns its future, or fails with the refusal if the earlier commands have reached the limit. */
  public <T> CompletableFuture<T> tryPropose(
      long cost, long limit, Supplier<CompletableFuture<T>> propose) {
    releaseUnknown();
    if (unapplied.getAndUpdate(now -> now < limit ? now + cost : now) >= limit) {
      return CompletableFuture.failedFuture(refusal.get());
    }
    CompletableFuture<T> proposal;
    try {
      proposal = propose.get();
    } catch (RuntimeException e) {
      proposal = CompletableFuture.failedFuture(e);
    }
    removeAfter(cost, proposal);
    return proposal;
  }

  /** Counts a command until {@link #remove} or {@link #removeAfter}, and returns the cost of the earlier ones. */
  public long add(long cost) {
    releaseUnknown();
    return unapplied.getAndAdd(cost);
  }

  /** Stops counting a command that won't be proposed. */
  public void remove(long cost) {
    onEnd(cost, true);
  }

  /** Stops counting a command once the outcome of its proposal is settled. */
  public void removeAfter(long cost, CompletableFuture<?> proposal) {
    var _ =
        proposal.whenComplete(
            (result, failure) -> onEnd(cost, failure == null || isRefusal(failure)));
  }

  private static boolean isRefusal(Throwable failure) {
    return KvException.unwrap(failure) instanceof KvException kv && kv.error() != KvError.TIMEOUT;
  }

  private void releaseUnknown() {
    long cost = unknown.getAndSet(0);
    if (cost > 0) {
      var _ = readBarrier.get().whenComplete((passed, failure) -> onEnd(cost, failure == null));
    }
  }

  private void onEnd(long cost, boolean isSettled) {
    if (isSettled) {
      unapplied.addAndGet(-cost);
    } else {
      unknown.addAndGet(cost);
    }
  }
}
