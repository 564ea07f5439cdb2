package io.balsa.examples.bench.raft.trial;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Subscribers of one key, which one writer changes. Measures the time from each put's call until each subscriber's callback. */
final class Subscribers {
  private static final int KEY = 0;

  private final Trio.Client writer;
  private final byte[] value;
  private final int count;

  private final Histogram latency = new ConcurrentHistogram(Trio.DEADLINE.toNanos(), 3);
  private volatile long sentAt;
  private volatile CountDownLatch missing = new CountDownLatch(0);

  Subscribers(Trio.Client writer, int payloadBytes, List<Trio.Client> clients, int count)
      throws Exception {
    this.writer = writer;
    this.value = Proposers.randomValue(payloadBytes);
    this.count = count;
    for (int i = 0; i < count; i++) {
      clients.get(i % clients.size()).subscribe(KEY, this::onEvent);
    }
  }

  private void onEvent() {
    latency.recordValue(System.nanoTime() - sentAt);
    missing.countDown();
  }

  /**
   * Puts the key repeatedly, each time after all subscribers have the previous event. Returns the latencies of all events.
   *
   * @param period the least time from one put to the next
   */
  Histogram run(Duration duration, Duration period) throws InterruptedException {
    latency.reset();
    long start = System.nanoTime();
    long puts = 0;
    do {
      missing = new CountDownLatch(count);
      sentAt = System.nanoTime();
      writer.put(KEY, value).join();
      puts++;
      if (!missing.await(Trio.DEADLINE.toNanos(), TimeUnit.NANOSECONDS)
          || latency.getTotalCount() != puts * count) {
        throw new IllegalStateException(
            latency.getTotalCount() + " events arrived instead of " + puts * count);
      }
      LockSupport.parkNanos(sentAt + period.toNanos() - System.nanoTime());
    } while (System.nanoTime() - start < duration.toNanos());
    return latency;
  }
}
