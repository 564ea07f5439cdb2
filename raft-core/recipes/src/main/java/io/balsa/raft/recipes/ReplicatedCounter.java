package io.balsa.raft.recipes;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * A replicated counter; see {@link ReplicatedObjects#addCounter}. Thread-safe; no method blocks. Reads are linearizable.
 * The futures fail like those of {@link ReplicatedObject}.
 */
public final class ReplicatedCounter {
  private final ReplicatedObject<CounterOperations> counter;

  ReplicatedCounter(ReplicatedObject<CounterOperations> counter) {
    this.counter = counter;
  }

  /** Adds to the counter and returns the new value. Each call takes effect once. */
  public CompletableFuture<Long> add(long delta) {
    return counter.async(on -> on.add(delta));
  }

  /** Sets the counter if it still has the expected value. Returns whether it had. */
  public CompletableFuture<Boolean> compareAndSet(long expected, long newValue) {
    return counter.async(on -> on.compareAndSet(expected, newValue));
  }

  public CompletableFuture<Long> get() {
    return counter.async(CounterOperations::get);
  }

  /**
   * Registers a listener, which receives the value after changes. Several quick changes can be reported as one. Call this
   * method after the node has started.
   */
  public void addListener(LongConsumer listener) {
    counter.addListener(
        () -> listener.accept(counter.sync(counter.connection().observingMode()).get()));
  }
}
