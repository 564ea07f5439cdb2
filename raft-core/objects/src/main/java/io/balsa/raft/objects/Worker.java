package io.balsa.raft.objects;

import io.balsa.raft.objects.ReplicatedObject.Call;
import io.balsa.raft.objects.ReplicatedObject.VoidCall;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread of one {@link ReplicatedObject#whenever}. Thread-safe. */
final class Worker<T> {
  private static final Logger log = LoggerFactory.getLogger(Worker.class);

  /** The pause after a failure. Doesn't grow, because the next job may have another cause to fail, or none. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final ReplicatedObject<T> object;
  private final Call<T, Boolean> condition;
  private final VoidCall<T> task;
  private final Thread thread;

  /** Has a permit if the object may have changed since the last check of the condition. */
  private final Semaphore changes = new Semaphore(0);

  private final WakeUpTurn turn;

  /** Whether the thread runs the task, which {@link #stop} must not interrupt. Guarded by the monitor of this object. */
  private boolean isInTask;

  private final CountDownLatch closed = new CountDownLatch(1);
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** @param name identifies the worker in the log */
  Worker(
      String name,
      ReplicatedObject<T> object,
      WakeUpTurn turn,
      Call<T, Boolean> condition,
      VoidCall<T> task) {
    this.turn = turn;
    this.object = object;
    this.condition = condition;
    this.task = task;
    this.thread = new Thread(this::run, name);
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** Doesn't block. */
  void onChange() {
    changes.release();
  }

  private void run() {
    try {
      runTasks();
    } finally {
      ended.complete(null);
    }
  }

  private void runTasks() {

    while (!isClosed()) {
      try {
        workAfterChange();
      } catch (Exception | Error e) {
        if (isClosed()) {
          return;
        }
        log.warn("{} has failed, and continues in {} s", thread.getName(), PAUSE.toSeconds(), e);
        pause();
        changes.release();
      }
    }
  }

  /** Waits for a change, and then runs the task for as long as the condition is true. */
  private void workAfterChange() throws Exception {
    changes.acquire();
    turn.begin();
    try {
      changes.drainPermits();
      while (!isClosed() && condition.on(object.forListener()) && beginTask()) {
        try {
          task.on(object.forTask(turn::end));
        } finally {
          endTask();
        }
        turn.end(); // The task may not have called a command.
      }
    } finally {
      turn.end();
    }
  }

  private boolean isClosed() {
    return closed.getCount() == 0;
  }

  private synchronized boolean beginTask() {
    isInTask = !isClosed();
    return isInTask;
  }

  private synchronized void endTask() {
    isInTask = false;
  }

  private void pause() {
    try {
      var unused = closed.await(PAUSE.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      log.debug("the pause was interrupted", e);
    }
  }

  /** Lets the task finish, but doesn't start it again. */
  synchronized void stop() {
    closed.countDown();
    if (!isInTask && !isCurrentThread()) {
      thread.interrupt(); // The condition may be waiting for a group without a majority.
    }
  }

  /** Returns a future that completes when the thread has ended. */
  CompletableFuture<Void> ended() {
    return ended;
  }

  boolean isCurrentThread() {
    return Thread.currentThread() == thread;
  }

  void interrupt() {
    thread.interrupt();
  }

  void reportIfRunning() {
    if (!ended.isDone()) {
      Throwable stack = new Throwable("the stack of the task");
      stack.setStackTrace(thread.getStackTrace());
      log.warn("{} is still running, although it was interrupted", thread.getName(), stack);
    }
  }
}
