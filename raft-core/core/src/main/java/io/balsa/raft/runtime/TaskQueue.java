package io.balsa.raft.runtime;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedList;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A serial executor (lane) or a pool, which borrows threads from {@link Workers} while it has tasks. Thread-safe. */
final class TaskQueue implements RaftRuntime.Lane {
  private static final Logger log = LoggerFactory.getLogger(TaskQueue.class);

  final String name;
  final UnservedQueues.Link unserved = new UnservedQueues.Link();
  private final int parallelism;
  private final Workers workers;
  private final TimerThread timerThread;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  // The following fields are guarded by the monitor of this object.
  @SuppressWarnings("JdkObsolete") // An ArrayDeque loses its elements if it has no memory to grow.
  private final Queue<Runnable> tasks = new LinkedList<>();

  private final Map<ScheduledTask, Future<?>> timers = new HashMap<>();
  private int borrowed;
  private boolean isShutDown;

  TaskQueue(String name, int parallelism, Workers workers, TimerThread timerThread) {
    this.name = name;
    this.parallelism = parallelism;
    this.workers = workers;
    this.timerThread = timerThread;
  }

  @Override
  public boolean tryExecute(Runnable task) {
    synchronized (this) {
      if (isShutDown) {
        return false;
      }
      tasks.add(task);
      if (borrowed == parallelism) {
        return true;
      }
      borrowed++;
    }
    workers.lendTo(this);
    return true;
  }

  /** Runs tasks on a borrowed worker until none is left, and releases the worker. */
  void drain(Workers.Worker worker) {
    for (Runnable task = next(worker); task != null; task = next(worker)) {
      try {
        task.run();
      } catch (Throwable t) {
        report(t);
      }
      // Clears the interrupt flag, which must neither affect the next task nor prevent parking.
      var _ = Thread.interrupted();
    }
  }

  private void report(Throwable failure) {
    try {
      log.error("a task of {} has failed", name, failure);
    } catch (OutOfMemoryError e) {
      // Ignored: the worker must survive, or this queue would never run another task.
    }
  }

  private @Nullable Runnable next(Workers.Worker worker) {
    synchronized (this) {
      if (!tasks.isEmpty()) {
        return tasks.remove();
      }
      if (--borrowed > 0 || !isShutDown) {
        worker.release(); // Under the lock, so that the next task finds this worker idle.
        return null;
      }
    }
    ended.complete(null);
    worker.release();
    return null;
  }

  @Override
  public synchronized int waiting() {
    return tasks.size();
  }

  @Override
  public boolean isCurrent() {
    return Thread.currentThread() instanceof Workers.Worker worker && worker.serves(this);
  }

  @Override
  public RaftRuntime.Timer schedule(Duration delay, Runnable task) {
    return arm(new ScheduledTask(delay, task, false));
  }

  @Override
  public RaftRuntime.Timer repeat(Duration pause, Runnable task) {
    return arm(new ScheduledTask(pause, task, true));
  }

  private synchronized ScheduledTask arm(ScheduledTask timer) {
    if (!isShutDown) {
      timers.put(timer, timerThread.schedule(timer.delay, this, timer));
    }
    return timer;
  }

  @Override
  public CompletableFuture<Void> shutdown() {
    boolean isIdle;
    synchronized (this) {
      isShutDown = true;
      isIdle = borrowed == 0;
      timers.values().forEach(timer -> timer.cancel(false));
      timers.clear();
    }
    if (isIdle) {
      ended.complete(null);
    }
    return ended.copy();
  }

  @Override
  public void close() {
    CompletableFuture<Void> end = shutdown();
    if (!isCurrent()) {
      end.join();
    }
  }

  /** A delayed or periodic task. It is active while it is in {@link #timers}. */
  private final class ScheduledTask implements RaftRuntime.Timer, Runnable {
    private final Duration delay;
    private final Runnable task;
    private final boolean repeats;

    ScheduledTask(Duration delay, Runnable task, boolean repeats) {
      this.delay = delay;
      this.task = task;
      this.repeats = repeats;
    }

    @Override
    public void run() {
      synchronized (TaskQueue.this) {
        if (!timers.containsKey(this)) {
          return;
        }
      }
      try {
        task.run();
      } finally {
        finishRun();
      }
    }

    /**
     * Reschedules a periodic task, or removes a finished one. Retries while memory is exhausted, because a periodic task would
     * otherwise end unnoticed.
     */
    private void finishRun() {
      while (true) {
        try {
          synchronized (TaskQueue.this) {
            if (repeats && timers.containsKey(this)) {
              var _ = arm(this);
            } else {
              timers.remove(this);
            }
          }
          return;
        } catch (OutOfMemoryError e) {
          LockSupport.parkNanos(TimerThread.RETRY_NANOS);
        }
      }
    }

    @Override
    public void cancel() {
      synchronized (TaskQueue.this) {
        Future<?> pending = timers.remove(this);
        if (pending != null) {
          pending.cancel(false);
        }
      }
    }
  }
}
