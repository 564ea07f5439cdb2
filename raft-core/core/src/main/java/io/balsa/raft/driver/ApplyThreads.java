package io.balsa.raft.driver;

import io.balsa.raft.driver.ApplyQueue.Task;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The serial executors "balsa-apply", which run the {@link ApplyQueue}s of all groups on this host. Normally, there is one worker.
 * Another one starts while a group blocks it (decision 16). Thread-safe.
 */
final class ApplyThreads {
  /*
   * The queues take turns, one task at a time. A queue is in `waiting` or belongs to one worker, so its tasks never
   * overlap, and the lock makes the effects of a task visible to the next one, on whichever thread it runs.
   *
   * While a queue waits and no worker is idle, a timer checks regularly whether any task has begun since its last
   * check. If none has, all workers are blocked, and it starts another one. A worker without work ends if another
   * worker is already idle.
   */
  private static final Duration PATIENCE = Duration.ofMillis(20);

  /** The maximum number of apply threads. If this many queues are blocked, all other queues wait as well. */
  private static final int WORKERS_MAX = 32;

  private final RaftRuntime runtime;
  private final Lane timers;
  private final FatalErrorHandler failStop;
  private final Supplier<NodeStoppedException> stopReason;
  private final List<Worker> workers = new CopyOnWriteArrayList<>();
  private volatile boolean isStopped;

  // The following fields are guarded by the monitor of this object.
  private final Queue<ApplyQueue> waiting = new ArrayDeque<>();
  private final List<ApplyQueue> paused = new ArrayList<>();
  private @Nullable Worker idle;
  private long tasksBegun;
  private boolean isCheckScheduled;

  ApplyThreads(
      RaftRuntime runtime,
      Lane timers,
      FatalErrorHandler failStop,
      Supplier<NodeStoppedException> stopReason) {
    this.runtime = runtime;
    this.timers = timers;
    this.failStop = failStop;
    this.stopReason = stopReason;
    this.idle = addWorker();
  }

  private Worker addWorker() {
    Worker worker = new Worker();
    workers.add(worker);
    return worker;
  }

  void submit(ApplyQueue queue, Task task) {
    Worker woken = null;
    boolean isAccepted;
    synchronized (this) {
      isAccepted = !isStopped;
      if (isAccepted) {
        queue.tasks.add(task);
        woken = queue.isScheduled || paused.contains(queue) ? null : schedule(queue);
      }
    }
    wake(woken);
    if (!isAccepted) {
      task.onDiscarded().accept(stopReason.get());
    }
  }

  /** Called by a task of the queue. The queue runs no further task until the pause ends, and then {@code first}. */
  synchronized void pause(ApplyQueue queue, Duration pause, Task first) {
    if (!isStopped) {
      queue.tasks.addFirst(first);
      paused.add(queue);
      timers.schedule(pause, () -> resume(queue));
    }
  }

  synchronized void resume(ApplyQueue queue) {
    if (paused.remove(queue) && !queue.isScheduled) {
      wake(schedule(queue));
    }
  }

  private static void wake(@Nullable Worker worker) {
    if (worker != null) {
      worker.lane.execute(worker);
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
      timers.schedule(PATIENCE, () -> check(begunBefore));
    }
  }

  private synchronized void check(long begunBefore) {
    isCheckScheduled = false;
    if (!waiting.isEmpty()) {
      scheduleCheck();
      if (tasksBegun == begunBefore && workers.size() < WORKERS_MAX) {
        wake(addWorker());
      }
    }
  }

  /**
   * Requeues the queue whose task the worker has just run, if it has more tasks, and returns the next waiting queue's task.
   * Returns null if the worker must sleep or end.
   */
  private synchronized @Nullable Task nextTask(Worker worker) {
    ApplyQueue last = worker.queue;
    if (last != null) {
      last.isScheduled = !last.tasks.isEmpty() && !paused.contains(last);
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
    } else {
      workers.remove(worker);
    }
    return null;
  }

  /** Discards all tasks that haven't begun, including future ones. The future completes after the running tasks. */
  CompletableFuture<Void> stop() {
    List<Task> discarded = new ArrayList<>();
    synchronized (this) {
      isStopped = true;
      waiting.addAll(paused);
      paused.clear();
      workers.stream().map(worker -> worker.queue).filter(Objects::nonNull).forEach(waiting::add);
      for (ApplyQueue queue = waiting.poll(); queue != null; queue = waiting.poll()) {
        discarded.addAll(queue.tasks);
        queue.tasks.clear();
      }
    }
    discarded.forEach(task -> task.onDiscarded().accept(stopReason.get()));
    return CompletableFuture.allOf(
        workers.stream()
            .map(worker -> worker.lane.shutdown())
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Returns whether a task of the queue is running or waits for a thread. */
  synchronized boolean isScheduled(ApplyQueue queue) {
    return queue.isScheduled;
  }

  boolean isStopped() {
    return isStopped;
  }

  boolean ownsCurrentThread() {
    return workers.stream().anyMatch(worker -> worker.lane.isCurrent());
  }

  List<StallDetector.Worker> monitors() {
    return workers.stream().map(worker -> worker.monitor).toList();
  }

  private final class Worker implements Runnable {
    private volatile @Nullable Thread thread;
    private final Lane lane = runtime.lane("balsa-apply");
    private final Activity activity = new Activity();
    private final StallDetector.Worker monitor = new StallDetector.Worker(activity, () -> thread);

    /** The queue of the current task. Changed only by this worker, under the lock. */
    private @Nullable ApplyQueue queue;

    @Override
    public void run() {
      thread = Thread.currentThread();
      try {
        for (Task task = nextTask(this); task != null; task = nextTask(this)) {
          Objects.requireNonNull(queue).run(task, activity);
          var _ = Thread.interrupted(); // User code must not interrupt another group.
        }
      } catch (Throwable t) {
        failStop.fail("the apply thread failed", t);
      }
    }
  }
}
