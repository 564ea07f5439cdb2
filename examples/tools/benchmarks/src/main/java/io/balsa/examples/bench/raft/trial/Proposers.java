package io.balsa.examples.bench.raft.trial;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Proposers with one command in flight each. The thread that reports a command as applied also sends the next one. */
final class Proposers {
  private static final long MOST_NANOS = TimeUnit.MINUTES.toNanos(2);
  private static final long ERRORS_MAX = 1_000;
  private static final Duration EXTENSION = Duration.ofMillis(100);
  private static final int EXTENSIONS_MAX = 600;

  private final List<Trio.Client> clients;
  private final byte[] value;
  private final CountDownLatch running;
  private final CountDownLatch firstResults;
  private final Histogram latency = new ConcurrentHistogram(MOST_NANOS, 3);
  private final AtomicLong errors = new AtomicLong();
  private boolean gaveUp;
  private volatile String firstError = "";
  private volatile boolean measuring;
  private volatile boolean stopped;

  Proposers(List<Trio.Client> clients, int payloadBytes, int count) {
    this.clients = clients;
    this.value = randomValue(payloadBytes);
    this.running = new CountDownLatch(count);
    this.firstResults = new CountDownLatch(count);
  }

  static byte[] randomValue(int bytes) {
    byte[] value = new byte[bytes];
    ThreadLocalRandom.current().nextBytes(value);
    return value;
  }

  void start() {
    long count = running.getCount();
    for (int i = 0; i < count; i++) {
      propose(clients.get(i % clients.size()));
    }
  }

  /** Waits for the given time, or until all proposers have given up. */
  void pass(Duration duration) throws InterruptedException {
    gaveUp |= running.await(duration.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Waits like {@link #pass}, and then for the first counted command, because a short time may lie within one flush. */
  void passMeasured(Duration duration) throws InterruptedException {
    pass(duration);
    for (int i = 0; i < EXTENSIONS_MAX && !gaveUp && latency.getTotalCount() == 0; i++) {
      pass(EXTENSION);
    }
  }

  /** Waits for as many results as there are proposers, so that a slow system isn't measured while its pipeline fills. */
  void awaitSteadyState() throws InterruptedException {
    if (!firstResults.await(1, TimeUnit.MINUTES)) {
      throw new IllegalStateException("the first proposals never completed; " + firstError);
    }
  }

  /** Starts counting applied commands. */
  void measure() {
    measuring = true;
  }

  /** Stops counting and proposing, and waits for all outstanding commands. */
  void stop() throws InterruptedException {
    measuring = false;
    stopped = true;
    if (!running.await(1, TimeUnit.MINUTES)) {
      throw new IllegalStateException(
          running.getCount() + " proposals never completed; " + firstError);
    }
  }

  Histogram latency() {
    return latency;
  }

  long errors() {
    return errors.get();
  }

  String firstError() {
    return firstError;
  }

  private void propose(Trio.Client client) {
    if (stopped || errors.get() > ERRORS_MAX) {
      running.countDown();
      return;
    }
    long start = System.nanoTime();
    int key = ThreadLocalRandom.current().nextInt(Trio.KEYS);
    var _ = client.put(key, value).whenComplete((result, failure) -> done(client, start, failure));
  }

  private void done(Trio.Client client, long start, @Nullable Throwable failure) {
    firstResults.countDown();
    if (failure != null) {
      errors.incrementAndGet();
      firstError = firstError.isEmpty() ? failure.toString() : firstError;
    } else if (measuring) {
      latency.recordValue(Math.min(System.nanoTime() - start, MOST_NANOS));
    }
    propose(client);
  }
}
