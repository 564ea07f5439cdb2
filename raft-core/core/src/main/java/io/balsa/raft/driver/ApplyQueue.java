package io.balsa.raft.driver;

import io.balsa.raft.model.NodeStoppedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tasks of one group that call user code. They run on the host's {@link ApplyThreads}, in order and one at a time. The
 * queue is unbounded: its producers limit their tasks.
 */
final class ApplyQueue {

  /**
   * @param isMonitored whether the {@link StallDetector} reports a long task
   * @param onDiscarded called instead of {@code body} if the host stops first
   */
  record Task(Runnable body, boolean isMonitored, Consumer<NodeStoppedException> onDiscarded) {}

  private final ApplyThreads threads;

  // ApplyThreads accesses the next two fields, under its lock.
  final Deque<Task> tasks = new ArrayDeque<>(1);

  /** Whether this queue waits for a thread, or one of its tasks is running. */
  boolean isScheduled;

  /** The activity of the thread that runs the current task. Accessed only by this thread. */
  private @Nullable Activity activity;

  /** The number of completed tasks and steps. Only the current task changes it. */
  private final AtomicLong steps = new AtomicLong();

  private volatile boolean isInLongStep;

  ApplyQueue(ApplyThreads threads) {
    this.threads = threads;
  }

  /** Runs the task, unless the host stops first. An exception in the task stops the host. Thread-safe. */
  void execute(Runnable body) {
    threads.submit(this, new Task(body, true, reason -> {}));
  }

  /** Like {@link #execute}, but if the host stops first, the task runs on the thread that discards it. */
  void executeAlways(Runnable body) {
    threads.submit(this, new Task(body, true, reason -> body.run()));
  }

  /** Runs a task that may take long, such as a recovery. The future completes with its result or exception. Thread-safe. */
  <T> CompletableFuture<T> call(Callable<T> body) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable run =
        () -> {
          try {
            result.complete(body.call());
          } catch (Exception | Error e) {
            result.completeExceptionally(e);
          }
        };
    threads.submit(this, new Task(run, false, result::completeExceptionally));
    return result;
  }

  /** Holds back all other tasks, and runs this one after the pause. Called only by a task, which must then return. */
  void continueAfter(Duration pause, Runnable body) {
    threads.pause(this, pause, new Task(body, true, reason -> {}));
  }

  /** Ends the pause that {@link #continueAfter} has begun, if any, so that the queue's tasks run again. Thread-safe. */
  void resume() {
    threads.resume(this);
  }

  /** Runs a task of this queue on the current thread. */
  void run(Task task, Activity ofThread) {
    activity = ofThread;
    begin();
    if (task.isMonitored()) {
      task.body().run();
    } else {
      runUnmonitored(task.body()::run);
    }
    nextStep();
    end();
  }

  /** Returns a number that changes whenever a task makes progress, or {@link ProgressMonitor#IDLE}, to detect stalls. Thread-safe. */
  long position() {
    return threads.isScheduled(this) ? steps.get() : ProgressMonitor.IDLE;
  }

  /** Returns whether the current step may take long, as a capture or a restore does. Thread-safe. */
  boolean isInLongStep() {
    return isInLongStep;
  }

  /** Reports that the current task has made progress. Called only by a task. */
  void nextStep() {
    steps.lazySet(steps.getPlain() + 1);
    if (activity != null) {
      activity.nextStep();
    }
  }

  /** Runs a slow part of the current task without a warning of the {@link StallDetector}. Called only by a task. */
  <E extends Exception> void runUnmonitored(LongStep<E> step) throws E {
    end();
    isInLongStep = true;
    try {
      step.run();
    } finally {
      nextStep();
      isInLongStep = false;
      begin();
    }
  }

  private void begin() {
    if (activity != null) {
      activity.begin();
    }
  }

  private void end() {
    if (activity != null) {
      activity.end();
    }
  }

  @FunctionalInterface
  interface LongStep<E extends Exception> {
    void run() throws E;
  }

  /** Returns whether the host has stopped. Thread-safe. */
  boolean isStopped() {
    return threads.isStopped();
  }
}
