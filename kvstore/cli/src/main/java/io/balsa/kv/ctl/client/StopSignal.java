package io.balsa.kv.ctl.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Lets a command clean up when the process is stopped by Ctrl-C or SIGTERM. Thread-safe. */
public final class StopSignal implements AutoCloseable {
  private static final int EXIT_INTERRUPTED = 130;
  private static final long CLEANUP_SECONDS = 10;

  private final CountDownLatch requested = new CountDownLatch(1);
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread hook;
  private volatile int exitCode = EXIT_INTERRUPTED;

  /**
   * After a signal, the process ends when the command has closed this object, at the latest after ten seconds.
   *
   * @param onStop called on another thread when the process is stopped; must not block
   */
  public StopSignal(Runnable onStop) {
    this(onStop, Optional.empty());
  }

  private StopSignal(Runnable onStop, Optional<Invocation> awaited) {
    hook = new Thread(() -> stop(onStop, awaited), "stop");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /** After a signal, the process ends only when the command does, however long that takes, and with the command's exit code. */
  public static StopSignal awaiting(Invocation invocation, Runnable onStop) {
    return new StopSignal(onStop, Optional.of(invocation));
  }

  private void stop(Runnable onStop, Optional<Invocation> awaited) {
    requested.countDown();
    onStop.run();
    Runtime.getRuntime().halt(awaited.map(Invocation::awaitEnd).orElseGet(this::awaitCleanup));
  }

  private int awaitCleanup() {
    try {
      var _ = closed.await(CLEANUP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return exitCode;
  }

  /** From now on, stopping the process is the expected end of the command, and its exit code is 0. */
  public void expect() {
    exitCode = 0;
  }

  public boolean isRequested() {
    return requested.getCount() == 0;
  }

  /** Waits for the signal. Returns whether it has arrived. */
  public boolean await(Duration timeout) throws InterruptedException {
    return requested.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      closed.countDown(); // The process is ending.
    }
  }
}
