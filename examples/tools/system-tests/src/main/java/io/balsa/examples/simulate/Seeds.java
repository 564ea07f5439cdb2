package io.balsa.examples.simulate;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;

/** Consecutive seeds, and the number of threads that run them. */
record Seeds(long first, long count, int jobs) {
  /** Starts the seeds in their order until a call returns false or throws, and waits for those that have started. */
  void runWhile(LongPredicate run) {
    AtomicLong next = new AtomicLong();
    Runnable work =
        () -> {
          try {
            long offset = next.getAndIncrement();
            while (offset < count && run.test(first + offset)) {
              offset = next.getAndIncrement();
            }
          } finally {
            next.set(count);
          }
        };
    CompletableFuture<?>[] workers = new CompletableFuture<?>[jobs];
    Arrays.setAll(
        workers,
        job -> CompletableFuture.runAsync(work, task -> new Thread(task, "seeds-" + job).start()));
    CompletableFuture.allOf(workers).join();
  }

  boolean contains(long seed) {
    return seed >= first && seed - first < count;
  }

  /** Returns the seeds after the given one. */
  Seeds after(long seed) {
    return new Seeds(seed + 1, first + count - seed - 1, jobs);
  }
}
