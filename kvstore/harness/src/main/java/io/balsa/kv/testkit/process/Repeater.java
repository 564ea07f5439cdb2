package io.balsa.kv.testkit.process;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A daemon thread that pauses and runs a step, again and again, until it is closed or a step fails. Thread-safe. */
public final class Repeater implements AutoCloseable {
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread;
  private volatile @Nullable Throwable failure;

  /** Starts the thread. It calls {@code pause} before each step. */
  public Repeater(String name, Supplier<Duration> pause, Runnable step) {
    thread = new Thread(() -> repeat(pause, step), name);
    thread.setUncaughtExceptionHandler((ended, cause) -> failure = cause);
    thread.setDaemon(true);
    thread.start();
  }

  private void repeat(Supplier<Duration> pause, Runnable step) {
    while (!Await.opens(closed, pause.get())) {
      step.run();
    }
  }

  /** Starts no further step, and waits for the current one. Fails if a step has failed. */
  public void stop(Duration deadline) {
    close();
    Await.until(thread.getName() + " has stopped", deadline, () -> !thread.isAlive());
    if (failure != null) {
      throw new HarnessException(thread.getName() + " failed: " + failure, failure);
    }
  }

  /** Starts no further step. */
  @Override
  public void close() {
    closed.countDown();
  }
}
