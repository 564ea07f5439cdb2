package io.balsa.raft.driver;

import io.balsa.raft.driver.ApplyQueue.Task;
import io.balsa.raft.model.NodeStoppedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The threads "balsa-apply", which run the {@link ApplyQueue}s of all groups on this host. Normally, there is one thread.
 * Another one starts while a group blocks it (decision 28). Thread-safe.
 */
final class ApplyThreads {
  /*
   * The queues take turns, one task at a time. A queue is in `waiting` or belongs to one worker, so its tasks never
   * overlap, and the lock makes the effects of a task visible to the next one, on whichever thread it runs.
   *
   * While a queue waits and no worker is idle, the watchdog checks regularly whether any task has begun since its last
   * check. If none has, all workers are blocked, and it starts another one. A worker without work ends if another
   * worker is already idle.
   */
  private static final Duration PATIENCE = Duration.ofMillis(20);

  /** If this many queues are blocked, all others wait as well. */
  private static final int WORKERS_MAX = 32;

  private final Watchdog watchdog;
  private final FatalErrorHandler failStop;
  private final Supplier<NodeStoppedException> stopReason;
  private final List<Worker> workers = new CopyOnWriteArrayList<>();
  private volatile boolean isStopped;

  // The following fields are guarded by the monitor of this object.
  private final Queue<ApplyQueue> waiting = new ArrayDeque<>();
  private @Nullable Worker idle;
  private long tasksBegun;
  private boolean isCheckScheduled;

  ApplyThreads(
      Watchdog watchdog, FatalErrorHandler failStop, Supplier<NodeStoppedException> stopReason) {
    this.watchdog = watchdog;
    this.failStop = failStop;
    this.stopReason = stopReason;
  }

  /** Starts a worker: the first one, or one that replaces a blocked worker. */
  synchronized void startWorker() {
    Worker worker = new Worker();
    worker.start(); // First, because it fails if the process has too many threads.
    workers.add(worker);
  }

  void submit(ApplyQueue queue, Task task) {
    Worker woken = null;
    boolean isAccepted;
    synchronized (this) {
      isAccepted = !isStopped;
      if (isAccepted) {
        queue.tasks.add(task);
        woken = queue.isScheduled ? null : schedule(queue);
      }
    }
    LockSupport.unpark(woken);
    if (!isAccepted) {
      task.onDiscarded().accept(stopReason.get());
    }
  }

  /** Returns the worker that must be woken, if any. */
  private @Nullable Worker schedule(ApplyQueue queue) {
    queue.isScheduled = true;
    waiting.add(queue);
    Worker woken = idle;
    idle = null;
    if (woken == null) {
      scheduleCheck();
    }
    return woken;
  }

  private void scheduleCheck() {
    if (!isCheckScheduled) {
      isCheckScheduled = true;
      long begunBefore = tasksBegun;
      watchdog.after(PATIENCE, () -> check(begunBefore));
    }
  }

  private synchronized void check(long begunBefore) {
    isCheckScheduled = false;
    if (!waiting.isEmpty()) {
      scheduleCheck();
      if (tasksBegun == begunBefore && workers.size() < WORKERS_MAX) {
        startWorker();
      }
    }
  }

  /** Ends the worker's turn, and returns its next task. Returns null if the worker must sleep or end. */
  private synchronized @Nullable Task nextTask(Worker worker) {
    ApplyQueue last = worker.queue;
    if (last != null) {
      last.isScheduled = !last.tasks.isEmpty();
      if (last.isScheduled) {
        waiting.add(last);
      }
    }
    ApplyQueue next = waiting.poll();
    worker.queue = next;
    if (next != null) {
      tasksBegun++;
      return next.tasks.remove();
    }
    if (idle == null) {
      idle = worker;
    } else if (idle != worker) {
      worker.isNeeded = false;
      workers.remove(worker);
    }
    return null;
  }

  /** Discards all tasks that haven't begun, including future ones. Doesn't wait for running tasks. */
  void stop() {
    List<Task> discarded = new ArrayList<>();
    synchronized (this) {
      isStopped = true;
      workers.stream().map(worker -> worker.queue).filter(Objects::nonNull).forEach(waiting::add);
      for (ApplyQueue queue = waiting.poll(); queue != null; queue = waiting.poll()) {
        discarded.addAll(queue.tasks);
        queue.tasks.clear();
      }
    }
    workers.forEach(LockSupport::unpark);
    discarded.forEach(task -> task.onDiscarded().accept(stopReason.get()));
  }

  boolean isStopped() {
    return isStopped;
  }

  /** Waits until all threads have ended. Call {@link #stop} first. */
  void awaitEnd() throws InterruptedException {
    for (Worker worker : workers) {
      worker.join();
    }
  }

  boolean ownsCurrentThread() {
    return workers.contains(Thread.currentThread());
  }

  List<StallDetector.Worker> monitors() {
    return workers.stream().map(worker -> worker.monitor).toList();
  }

  private final class Worker extends Thread {
    private final Activity activity = new Activity();
    private final StallDetector.Worker monitor = new StallDetector.Worker(activity, () -> this);

    /** The queue of the current task. Changed only by this thread, under the lock. */
    private @Nullable ApplyQueue queue;

    private boolean isNeeded = true;

    Worker() {
      super("balsa-apply");
    }

    @Override
    public void run() {
      try {
        while (isNeeded && !isStopped) {
          Task task = nextTask(this);
          if (task != null) {
            Objects.requireNonNull(queue).run(task, activity);
            // If user code has set the flag, it must neither affect another group nor prevent
            // parking.
            var unused = Thread.interrupted();
          } else if (isNeeded) {
            LockSupport.park(this);
          }
        }
      } catch (Throwable t) {
        failStop.fail("the apply thread failed", t);
      }
    }
  }
}
