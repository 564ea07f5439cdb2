package io.balsa.raft.recipes;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The time and the timers of the objects of a node or a client. Thread-safe. */
final class ObjectsClock {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  private final RaftRuntime runtime;
  private final CompletableFuture<?> stopped;
  private final RaftRuntime.Lane lane;

  /** Completes at the next retry. Guarded by the monitor of this object. */
  private CompletableFuture<?> retry = CompletableFuture.completedFuture(null);

  ObjectsClock(RaftRuntime runtime, CompletableFuture<?> stopped) {
    this.runtime = runtime;
    this.stopped = stopped;
    this.lane = runtime.lane("balsa-objects");
  }

  long nanoTime() {
    return runtime.nanoTime();
  }

  /** Runs the task on the lane of the timers, after those that were submitted earlier. */
  void execute(Runnable task) {
    lane.execute(task);
  }

  /** Runs the task after the delay, unless the node stops first. */
  RaftRuntime.Timer after(long nanos, Runnable task) {
    return lane.schedule(Duration.ofNanos(Math.max(0, nanos)), task);
  }

  /** Runs the task after each pause, until the node stops. */
  void repeat(Duration pause, Runnable task) {
    RaftRuntime.Timer timer = lane.repeat(pause, task);
    var unused = stopped.whenComplete((done, failure) -> timer.cancel());
  }

  /** Runs the task with the next retries, or as soon as the node has stopped, because its timers may end with it. */
  synchronized void retry(Runnable task) {
    if (retry.isDone()) {
      CompletableFuture<Void> pause = new CompletableFuture<>();
      lane.schedule(RETRY_PAUSE, () -> pause.complete(null));
      retry = CompletableFuture.anyOf(pause, stopped);
    }
    var unused = retry.whenComplete((done, failure) -> lane.execute(task));
  }
}
