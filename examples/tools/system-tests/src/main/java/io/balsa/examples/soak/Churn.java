package io.balsa.examples.soak;

import io.balsa.kv.testkit.process.Repeater;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/** Repeats one kind of change on a thread of its own, and counts the changes. Thread-safe. */
final class Churn implements AutoCloseable {
  /** One failure is tolerated for this many successful changes, because calls can fail while the leader changes. */
  private static final int ONE_FAILURE_IN = 100;

  private final String name;
  private final boolean toleratesFailures;
  private final AtomicLong done = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final Repeater thread;
  private volatile long doneAtMark;
  private volatile boolean isClosed;
  private volatile String lastFailure = "";

  /** @param change receives the number of earlier attempts */
  Churn(String name, Duration pause, LongConsumer change) {
    this(name, pause, change, true);
  }

  private Churn(String name, Duration pause, LongConsumer change, boolean toleratesFailures) {
    this.name = name;
    this.toleratesFailures = toleratesFailures;
    this.thread = new Repeater(name, () -> pause, () -> attempt(change));
  }

  /** Starts a change that is itself a check, so that a single failure fails the run. */
  static Churn withoutFailures(String name, Duration pause, LongConsumer check) {
    return new Churn(name, pause, check, false);
  }

  private void attempt(LongConsumer change) {
    try {
      change.accept(done.get() + failed.get());
      done.incrementAndGet();
    } catch (RuntimeException e) {
      lastFailure = "; last failure: " + e;
      if (failed.incrementAndGet() == 1 && !isClosed) {
        System.out.println("first failure of the " + name + ": " + e);
      }
    }
  }

  /** Makes {@link #hasHappened} require a further change, so that a thread that has got stuck doesn't pass. */
  void mark() {
    doneAtMark = done.get();
  }

  /** Returns whether a change has succeeded since the last call of {@link #mark}, and hardly any has failed. */
  boolean hasHappened() {
    long failuresMax = toleratesFailures ? done.get() / ONE_FAILURE_IN : 0;
    return done.get() > doneAtMark && failed.get() <= failuresMax;
  }

  /** Starts no further change. */
  @Override
  public void close() {
    isClosed = true;
    thread.close();
  }

  /** Waits for the current change, which may still write to files that the caller is about to delete. */
  void awaitEnd() {
    thread.stop(Duration.ofMinutes(2));
  }

  @Override
  public String toString() {
    return String.format(
        "%-38s %,7d, and %,d failed%s", name, done.get(), failed.get(), lastFailure);
  }
}
