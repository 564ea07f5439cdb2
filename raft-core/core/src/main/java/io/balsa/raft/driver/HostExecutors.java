package io.balsa.raft.driver;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The host's thread pools for slow I/O and for listeners. Idle threads terminate. Log reads and snapshots use separate
 * pools, so that a slightly lagging follower never waits until another follower has received a snapshot.
 *
 * <p>The number of queued tasks is limited per group and peer: see {@link SerialQueue}, {@link SnapshotSender} and
 * {@link LogCompaction}.
 */
final class HostExecutors {
  private static final int READERS = 2;

  /** Each snapshot transfer occupies a thread, so there are more threads than peers in a typical group. */
  private static final int SNAPSHOT_THREADS = 8;

  /** The number of listeners that can block at the same time without delaying others. */
  private static final int LISTENER_THREADS = 32;

  private static final Duration IDLE_TIME = Duration.ofSeconds(10);
  private static final Duration STOP_PATIENCE = Duration.ofSeconds(30);

  private final ThreadPoolExecutor readers = pool(READERS, "balsa-read-");
  private final ThreadPoolExecutor snapshots = pool(SNAPSHOT_THREADS, "balsa-snapshot-");
  private final ThreadPoolExecutor listeners = listenerPool();

  Executor readers() {
    return readers;
  }

  Executor snapshots() {
    return snapshots;
  }

  /** Returns the pool that calls status listeners. Its threads are daemons, because a listener may block forever. */
  Executor listeners() {
    return listeners;
  }

  /** Rejects new tasks. Tasks that are already queued still run. */
  void shutDown() {
    for (ThreadPoolExecutor pool : new ThreadPoolExecutor[] {readers, snapshots, listeners}) {
      pool.shutdown();
    }
  }

  /** Waits for all tasks except the calls of listeners. Returns false if tasks are still running after the timeout. */
  boolean awaitEnd() throws InterruptedException {
    return readers.awaitTermination(STOP_PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
        && snapshots.awaitTermination(STOP_PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static ThreadPoolExecutor pool(int threads, String name) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_TIME.toMillis(),
            TimeUnit.MILLISECONDS,
            new LinkedBlockingQueue<>(),
            threadsNamed(name, false));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Unlike a plain pool, starts a thread only if none is idle. Tasks are queued once all threads are busy. */
  private static ThreadPoolExecutor listenerPool() {
    HandOffQueue queue = new HandOffQueue();
    return new ThreadPoolExecutor(
        0,
        LISTENER_THREADS,
        IDLE_TIME.toMillis(),
        TimeUnit.MILLISECONDS,
        queue,
        threadsNamed("balsa-listener-", true),
        (task, pool) -> {
          boolean isQueued = !pool.isShutdown() && queue.enqueue(task);
          if (!isQueued || (pool.isShutdown() && pool.remove(task))) {
            throw new RejectedExecutionException("the host has stopped");
          }
        });
  }

  /** Accepts an offer only if a thread waits for it, so that the pool otherwise tries to start a thread. */
  private static final class HandOffQueue extends LinkedTransferQueue<Runnable> {
    private static final long serialVersionUID = 1;

    @Override
    public boolean offer(Runnable task) {
      return tryTransfer(task);
    }

    boolean enqueue(Runnable task) {
      return super.offer(task);
    }
  }

  private static ThreadFactory threadsNamed(String name, boolean daemon) {
    AtomicInteger count = new AtomicInteger();
    return task -> {
      Thread thread = new Thread(task, name + count.incrementAndGet());
      thread.setDaemon(daemon);
      return thread;
    };
  }
}
