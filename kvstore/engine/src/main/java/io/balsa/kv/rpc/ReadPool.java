package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Threads for reads that could block an event loop. Long reads never occupy all threads for short ones. The length of
 * most reads isn't known in advance: {@link ResponseMemory#read} starts each read as a short one. If it turns out to be
 * long and other long reads are running, it is repeated on a thread for long reads. Thread-safe.
 */
public final class ReadPool implements Executor, AutoCloseable {
  private static final int QUEUE_MAX = 16_384;

  private final ThreadPoolExecutor threads;
  private final ThreadPoolExecutor longReadThreads;
  private final LongReads longReads;

  /**
   * Creates a pool for the reads of all clients. Long reads use at most half of the processors, so that they delay calls
   * on other threads as little as possible.
   */
  public static ReadPool ofProcessors(int processors) {
    return new ReadPool("kv-read", Math.max(2, processors), Math.max(1, processors / 2));
  }

  /** @param name the names of the threads, followed by a number */
  public ReadPool(String name, int threadsMax) {
    this(name, threadsMax, threadsMax);
  }

  ReadPool(String name, int threadsMax, int longReadsMax) {
    threads = pool(name, threadsMax);
    longReadThreads = pool(name + "-long", longReadsMax);
    longReads = new LongReads(read -> execute(longReadThreads, read), longReadsMax);
  }

  private static ThreadPoolExecutor pool(String name, int threadsMax) {
    AtomicInteger number = new AtomicInteger();
    ThreadFactory threadFactory =
        work -> DaemonThreads.named(name + "-" + number.incrementAndGet()).newThread(work);
    return DaemonThreads.pool(threadFactory, threadsMax, new ArrayBlockingQueue<>(QUEUE_MAX));
  }

  /** Completes the future with the result, or with TOO_MANY_REQUESTS if the queue is full. Skips cancelled reads. */
  public <T> void read(CompletableFuture<T> answer, Supplier<T> read) {
    try {
      execute(() -> run(answer, read));
    } catch (KvException full) {
      answer.completeExceptionally(full);
    }
  }

  /**
   * Runs a short read.
   *
   * @throws KvException TOO_MANY_REQUESTS if the queue is full
   */
  @Override
  public void execute(Runnable read) {
    execute(threads, read);
  }

  /** The long reads that are waiting or running. */
  LongReads longReads() {
    return longReads;
  }

  /** The number of long reads that are running. */
  public int longReadsRunning() {
    return longReads.running();
  }

  /** The number of long reads that wait for a thread. */
  public int longReadsWaiting() {
    return longReads.waiting();
  }

  /** The total time that long reads have waited for a thread. */
  public Duration longReadsWaitTime() {
    return Duration.ofNanos(longReads.waitNanos());
  }

  private static void execute(ThreadPoolExecutor pool, Runnable read) {
    try {
      pool.execute(read);
    } catch (RejectedExecutionException full) {
      throw (pool.isShutdown() ? KvError.SERVER_STOPPED : KvError.TOO_MANY_REQUESTS).exception();
    }
  }

  /** Like {@link #read}, but runs on the calling thread. */
  public static <T> void run(CompletableFuture<T> answer, Supplier<T> read) {
    if (answer.isDone()) {
      return;
    }
    try {
      answer.complete(read.get());
    } catch (RuntimeException | Error e) {
      // Errors are caught, too, because the future would otherwise never complete.
      answer.completeExceptionally(e);
    }
  }

  /** Rejects new reads. Queued reads still run. */
  @Override
  public void close() {
    threads.shutdown();
    longReadThreads.shutdown();
  }
}
