package io.balsa.raft.runtime;

import io.balsa.raft.spi.RaftRuntime;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The runtime for production. Its executors share daemon threads, which start on demand and end when they are
 * idle. From the first timer until {@link #close}, the thread "balsa-timer" keeps the JVM alive. Thread-safe.
 */
public final class ThreadRuntime implements RaftRuntime, AutoCloseable {
  private final long origin = System.nanoTime();
  private final Workers workers = new Workers();
  private final TimerThread timers;
  private @Nullable SecureRandom secureRandom;

  /** Creates a runtime, which has no threads yet. */
  public ThreadRuntime() {
    this(new TimerThread(false));
  }

  private ThreadRuntime(TimerThread timers) {
    this.timers = timers;
  }

  /** Returns a runtime that needn't be closed: it never keeps the JVM alive, and has no threads while it is idle. */
  public static ThreadRuntime daemon() {
    return new ThreadRuntime(new TimerThread(true));
  }

  @Override
  public long nanoTime() {
    return System.nanoTime() - origin;
  }

  @Override
  public long currentTimeMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public RandomGenerator random() {
    return () -> ThreadLocalRandom.current().nextLong();
  }

  @Override
  public synchronized RandomGenerator secureRandom() {
    if (secureRandom == null) { // Loading the security providers would slow down every start.
      secureRandom = new SecureRandom();
    }
    return secureRandom;
  }

  @Override
  public Origin origin() {
    return ThisProcess.origin(Thread.currentThread());
  }

  @Override
  public Lane lane(String name) {
    return new TaskQueue(name, 1, workers, timers);
  }

  @Override
  public Pool pool(String name, int parallelism) {
    if (parallelism < 1) {
      throw new IllegalArgumentException("the parallelism must be positive: " + parallelism);
    }
    return new TaskQueue(name, parallelism, workers, timers);
  }

  @Override
  public <T> T join(CompletableFuture<T> future) {
    return future.join();
  }

  @Override
  public boolean await(CompletableFuture<?> future, Duration timeout) throws InterruptedException {
    try {
      future.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | CancellationException | TimeoutException e) {
      return future.isDone();
    }
  }

  /** Discards all timers, including future ones, and ends each thread as soon as it has no task. Doesn't block. */
  @Override
  public void close() {
    timers.stop();
    workers.stop();
  }
}
