package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * A replicated counter, which is a group of its own and starts at 0. Thread-safe; no method blocks. Reads are linearizable.
 * The futures fail like those of {@link ReplicatedObject}.
 */
public final class ReplicatedCounter {
  private final ReplicatedObject<CounterOperations> counter;

  private ReplicatedCounter(ReplicatedObject<CounterOperations> counter) {
    this.counter = counter;
  }

  /** Returns the state machines of a counter, for {@link io.balsa.raft.server.RaftServer.Builder#group}. */
  public static Function<Path, StateMachine<Bytes>> hosting() {
    return ReplicatedObject.hosting(CounterOperations.class, CounterState::new);
  }

  /** Returns the counter that a group hosts. */
  public static ReplicatedCounter of(RaftGroup group) {
    return new ReplicatedCounter(ReplicatedObject.of(group, CounterOperations.class));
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

  /** Registers a listener, which receives the value now and after changes. Several quick changes can be reported as one. */
  public void addListener(LongConsumer listener) {
    counter.addListener(() -> listener.accept(counter.forListener().get()));
  }
}
