package io.balsa.raft.driver;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Completes one group's futures for the event loop, which must not run their continuations. Has an {@link ApplyQueue} of
 * its own, so that a timeout doesn't wait for the state machine. Thread-safe.
 */
final class Completions {
  /** If a blocked continuation holds up this many completions, the group rejects new requests. */
  static final int WAITING_MAX = 100_000;

  private final ApplyQueue queue;
  private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

  /** The completions that are waiting or running. A task is in the queue while this number isn't 0. */
  private final AtomicInteger count = new AtomicInteger();

  Completions(ApplyThreads threads) {
    this.queue = new ApplyQueue(threads);
  }

  void add(Runnable completion) {
    waiting.add(completion);
    if (count.getAndIncrement() == 0) {
      queue.executeAlways(this::runAll);
    }
  }

  /** Runs all waiting completions in one task. With a task for each, every completion would queue behind the other groups. */
  private void runAll() {
    do {
      waiting.remove().run();
    } while (count.decrementAndGet() > 0);
  }

  boolean isFull() {
    return count.get() >= WAITING_MAX;
  }

  /** Returns a future that completes after all earlier completions, and fails if the host stops first. */
  CompletableFuture<?> barrier() {
    return queue.call(() -> true);
  }
}
