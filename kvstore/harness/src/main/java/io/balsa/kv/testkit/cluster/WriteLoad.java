package io.balsa.kv.testkit.cluster;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Startup;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Writes in the background, and records the time and the outcome of each write. Thread-safe. */
public final class WriteLoad implements AutoCloseable {
  /** One blocking write, which needs a deadline. */
  @FunctionalInterface
  public interface Write {
    /**
     * Returns if the write was acknowledged. An {@link IOException} or a {@link StatusRuntimeException} counts as a failed
     * write; {@link WriteLoad#stop} rethrows any other exception.
     *
     * @param writer counts from 0; each writer has at most one write in flight
     * @param number counts the writes of all writers from 0
     */
    void run(int writer, int number) throws IOException;
  }

  /** A finished write. The times are those of {@link System#nanoTime}. */
  public record Attempt(int writer, long start, long end, Optional<String> failure) {
    public boolean isAcknowledged() {
      return failure.isEmpty();
    }
  }

  private final Write write;
  private final Duration backoff;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final BlockingQueue<Integer> idleWriters = new LinkedBlockingQueue<>();
  private final Queue<Attempt> attempts = new ConcurrentLinkedQueue<>();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private volatile @Nullable RuntimeException unexpected;

  private WriteLoad(int writers, Duration period, Duration backoff, Write write) {
    this.write = write;
    this.backoff = backoff;
    IntStream.range(0, writers).forEach(idleWriters::add);
    threads.execute(() -> dispatch(period));
  }

  /** Starts writers that write again as soon as they can, and pause for {@code backoff} after a failure. */
  public static WriteLoad closedLoop(int writers, Duration backoff, Write write) {
    return new WriteLoad(writers, Duration.ZERO, backoff, write);
  }

  /** Starts a write in each period, even if earlier ones hang. While all writers are busy, writes are postponed. */
  public static WriteLoad openLoop(int writers, Duration period, Write write) {
    return new WriteLoad(writers, period, Duration.ZERO, write);
  }

  private void dispatch(Duration period) {
    long start = System.nanoTime();
    try {
      for (int next = 0; ; next++) {
        long dueIn = start + next * period.toNanos() - System.nanoTime();
        if (stopped.await(dueIn, TimeUnit.NANOSECONDS)) {
          return;
        }
        int writer = idleWriters.take();
        int number = next;
        threads.execute(() -> attempt(writer, number));
      }
    } catch (InterruptedException | RejectedExecutionException e) {
      return; // The load has been stopped.
    }
  }

  private void attempt(int writer, int number) {
    long start = System.nanoTime();
    try {
      write.run(writer, number);
      attempts.add(new Attempt(writer, start, System.nanoTime(), Optional.empty()));
    } catch (IOException | StatusRuntimeException e) {
      String reason = Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
      attempts.add(new Attempt(writer, start, System.nanoTime(), Optional.of(reason)));
      LockSupport.parkNanos(backoff.toNanos());
    } catch (RuntimeException e) {
      unexpected = e;
    } finally {
      idleWriters.add(writer);
    }
  }

  public List<Attempt> attempts() {
    return List.copyOf(attempts);
  }

  /** Returns the number of failed writes for each reason. */
  public Map<String, Integer> failures() {
    Map<String, Integer> counts = new TreeMap<>();
    attempts.forEach(
        each -> each.failure.ifPresent(reason -> counts.merge(reason, 1, Integer::sum)));
    return counts;
  }

  /** Waits until a write that started after the {@link System#nanoTime} is acknowledged, and returns the first one. */
  public Attempt awaitAcknowledged(long since, Duration deadline) {
    Predicate<Attempt> isProof = each -> each.isAcknowledged() && each.start - since > 0;
    return Await.present(
        "a write is acknowledged", deadline, () -> attempts.stream().filter(isProof).findFirst());
  }

  /** Returns the longest time without an acknowledgement between two values of {@link System#nanoTime}. */
  public static Duration longestGap(List<Attempt> attempts, long from, long to) {
    LongStream ends =
        attempts.stream().filter(Attempt::isAcknowledged).mapToLong(each -> each.end - from);
    long last = 0;
    long longest = 0;
    for (long end : ends.filter(each -> each >= 0 && each <= to - from).sorted().toArray()) {
      longest = Math.max(longest, end - last);
      last = end;
    }
    return Duration.ofNanos(Math.max(longest, to - from - last));
  }

  /** Starts no further writes, and waits for those in flight. Rethrows an unexpected exception of a write. */
  public void stop() {
    stopped.countDown();
    threads.shutdown();
    Await.until("all writes have ended", Startup.PATIENCE, threads::isTerminated);
    if (unexpected != null) {
      throw unexpected;
    }
  }

  /** Starts no further writes, and interrupts those in flight. */
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
