package io.balsa.raft.recipes;

import io.balsa.raft.RaftNode;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The time and the timers of a node's objects. Thread-safe. */
final class NodeClock {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  private final RaftNode<?> node;
  private final RaftRuntime.Lane lane;

  /** Completes at the next retry. Guarded by the monitor of this object. */
  private CompletableFuture<?> retry = CompletableFuture.completedFuture(null);

  NodeClock(RaftNode<?> node) {
    this.node = node;
    this.lane = node.runtime().lane("balsa-objects");
  }

  long nanoTime() {
    return node.runtime().nanoTime();
  }

  /** Runs the task after the delay, unless the node stops first. */
  RaftRuntime.Timer after(long nanos, Runnable task) {
    return lane.schedule(Duration.ofNanos(nanos), task);
  }

  /** Runs the task with the next retries, or as soon as the node has stopped, because its timers may end with it. */
  synchronized void retry(Runnable task) {
    if (retry.isDone()) {
      CompletableFuture<Void> pause = new CompletableFuture<>();
      lane.schedule(RETRY_PAUSE, () -> pause.complete(null));
      retry = CompletableFuture.anyOf(pause, node.stopped());
    }
    var unused = retry.whenComplete((done, failure) -> lane.execute(task));
  }
}
