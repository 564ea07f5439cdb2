package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.measure.Latency;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The results of closed-loop clients, recorded by one thread. Other threads may read them after {@link #awaitIdle}. */
public final class Tally {
  private static final long ERRORS_MAX = 500;
  private static final long FIRST_SECONDS_MAX = 60;

  private final Latency latency = new Latency();
  private final CountDownLatch idle;
  private final CountDownLatch first = new CountDownLatch(1);
  private volatile boolean measuring;
  private volatile boolean stopped;
  private boolean ranOut;
  private long allDone;
  private volatile long errors;
  private String firstError = "";

  public Tally(int clients) {
    this.idle = new CountDownLatch(clients);
  }

  /** Starts counting completed operations. */
  public void measure() {
    measuring = true;
  }

  /** Waits for the given time. Returns earlier if all clients have stopped. */
  public void pass(Duration duration) {
    ranOut |= Await.opens(idle, duration);
  }

  /** Like {@link #pass}, but doesn't return before the first operation has completed. */
  public void passAtLeastOne(Duration duration) {
    pass(duration);
    if (!ranOut && errors == 0 && !Await.opens(first, Duration.ofSeconds(FIRST_SECONDS_MAX))) {
      throw new HarnessException("no response within " + FIRST_SECONDS_MAX + " s");
    }
  }

  public void stop() {
    measuring = false;
    stopped = true;
  }

  public boolean isStopped() {
    return stopped;
  }

  /** Returns whether clients should end, because the round is over or too many operations have failed. */
  public boolean isOver() {
    return stopped || errors > ERRORS_MAX;
  }

  /** Records an operation that began at the given {@code nanoTime}. The error is empty after a success. */
  public void ended(String error, long start) {
    if (error.isEmpty()) {
      done(System.nanoTime() - start);
    } else {
      failed(error);
    }
  }

  public void done(long nanos) {
    allDone++;
    if (measuring) {
      latency.record(nanos);
      first.countDown();
    }
  }

  public void failed(String error) {
    errors = errors + 1; // Only one thread writes this volatile field.
    if (firstError.isEmpty()) {
      firstError = error;
    }
  }

  public void clientEnded() {
    idle.countDown();
  }

  /** Waits until all clients have stopped. All results are then visible to the calling thread. */
  public void awaitIdle(long time, TimeUnit unit) {
    if (!Await.result(() -> idle.await(time, unit))) {
      throw new HarnessException(
          idle.getCount() + " clients are still waiting for a response after " + time + " " + unit);
    }
  }

  /** Returns the number of all successful operations, including those before {@link #measure}. */
  long allDone() {
    return allDone;
  }

  /** Returns the rate, the latencies and the errors of a measurement of this duration. */
  public Row row(double seconds) {
    return new Row()
        .with("perSecond", latency.count() / seconds)
        .with("p50Millis", latency.millis(50))
        .with("p99Millis", latency.millis(99))
        .with("p999Millis", latency.millis(99.9))
        .with("errors", errors);
  }

  public Latency latency() {
    return latency;
  }

  public long errors() {
    return errors;
  }

  public String firstError() {
    return firstError;
  }
}
