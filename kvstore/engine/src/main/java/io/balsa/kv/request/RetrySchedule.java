package io.balsa.kv.request;

import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The pauses before retries. Requests aren't retried immediately, because a leader that is about to step down could
 * accept them and leave their outcome unknown. Thread-safe.
 */
final class RetrySchedule implements AutoCloseable {
  private final Lane lane;

  /** The running pauses, each with a term. A leader of a later term ends the pause early. Guarded by this. */
  private final Map<CompletableFuture<Void>, Long> pauses = new LinkedHashMap<>();

  /** The newest term with a known leader. */
  private volatile long leaderTerm;

  private volatile boolean isClosed;

  RetrySchedule(RaftRuntime runtime) {
    this.lane = runtime.lane("kv-retry");
  }

  long leaderTerm() {
    return leaderTerm;
  }

  /** Completes after the delay, when a term after the given one has a leader, or when this schedule is closed. */
  synchronized CompletableFuture<Void> pause(Duration delay, long term) {
    if (isClosed) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> pause = new CompletableFuture<>();
    pauses.put(pause, term);
    lane.schedule(leaderTerm > term ? Duration.ZERO : delay, () -> end(pause));
    return pause;
  }

  /** Runs the task soon. After the close, runs it at once. */
  void execute(Runnable task) {
    if (!lane.tryExecute(task)) {
      task.run();
    }
  }

  /** Runs the task after the delay, unless the request completes or this schedule is closed earlier. */
  void unlessDone(CompletableFuture<?> request, long delayNanos, Runnable task) {
    RaftRuntime.Timer timer = lane.schedule(Duration.ofNanos(Math.max(0, delayNanos)), task);
    var _ = request.whenComplete((result, failure) -> timer.cancel());
  }

  private void end(CompletableFuture<Void> pause) {
    synchronized (this) {
      pauses.remove(pause);
    }
    pause.complete(null);
  }

  synchronized void onLeader(long term) {
    leaderTerm = term;
    pauses.forEach((pause, oldTerm) -> {
      if (term > oldTerm) {
        lane.execute(() -> end(pause));
      }
    });
  }

  boolean isClosed() {
    return isClosed;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    pauses.keySet().forEach(pause -> lane.execute(() -> end(pause)));
    lane.shutdown();
  }
}
