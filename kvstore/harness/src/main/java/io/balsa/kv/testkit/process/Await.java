package io.balsa.kv.testkit.process;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for other processes and threads. An interrupt ends every wait with a {@link HarnessException}. */
public final class Await {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private Await() {}

  /** A call that waits, and may also throw {@code E}. */
  @FunctionalInterface
  public interface Blocking<T, E extends Exception> {
    T call() throws InterruptedException, E;
  }

  /** Returns the result of the call. */
  public static <T, E extends Exception> T result(Blocking<T, E> call) throws E {
    try {
      return call.call();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new HarnessException("interrupted", e);
    }
  }

  /** Returns the result of the future, or throws its unchecked failure unwrapped. */
  public static <T> T done(Future<T> future) {
    try {
      return result(future::get);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  /** Returns whether the latch opened before the deadline. */
  public static boolean opens(CountDownLatch latch, Duration deadline) {
    return result(() -> latch.await(deadline.toNanos(), TimeUnit.NANOSECONDS));
  }

  /** Returns whether the condition held before the deadline. */
  public static boolean holds(Duration deadline, BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - start > deadline.toNanos()) {
        return false;
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new HarnessException("interrupted");
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    return true;
  }

  /** Waits for a fixed time, for example between two faults. */
  public static void pause(Duration duration) {
    var _ = holds(duration, () -> false);
  }

  /** Returns once the condition holds. After the deadline, fails with the description. */
  public static void until(String description, Duration deadline, BooleanSupplier condition) {
    if (!holds(deadline, condition)) {
      throw new HarnessException(
          "timed out after " + deadline.toMillis() + " ms waiting until " + description);
    }
  }

  /** Like {@link #until}, for a search. Returns its first result. */
  public static <T> T present(String description, Duration deadline, Supplier<Optional<T>> search) {
    List<T> found = new ArrayList<>();
    until(description, deadline, () -> search.get().map(found::add).isPresent());
    return found.get(0);
  }
}
