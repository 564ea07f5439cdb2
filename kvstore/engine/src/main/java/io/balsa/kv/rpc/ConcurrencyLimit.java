package io.balsa.kv.rpc;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Refuses a call while too many others are in progress. Thread-safe. */
public final class ConcurrencyLimit {
  private final LongSupplier callsMax;
  private final Supplier<RuntimeException> refusal;
  private final AtomicInteger calls = new AtomicInteger();

  public ConcurrencyLimit(LongSupplier callsMax, Supplier<RuntimeException> refusal) {
    this.callsMax = callsMax;
    this.refusal = refusal;
  }

  /** Starts a call, which counts until the returned future is completed or cancelled. */
  public <T> CompletableFuture<T> admit(Supplier<CompletableFuture<T>> call) {
    if (calls.get() >= callsMax.getAsLong()) {
      return CompletableFuture.failedFuture(refusal.get());
    }
    CompletableFuture<T> result = call.get();
    calls.incrementAndGet();
    var _ = result.whenComplete((value, failure) -> calls.decrementAndGet());
    return result;
  }
}
