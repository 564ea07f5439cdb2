package io.balsa.raft.server.locks;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;

/** The time, the timers and the threads of a client's locks. Thread-safe. */
final class LockClock {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
  private static final int CALLBACK_THREADS_MAX = 1024;

  /** The pool that runs the application's callbacks about its locks. */
  final RaftRuntime.Pool callbacks;

  private final RaftRuntime runtime;
  private final RaftRuntime.Lane lane;

  LockClock(RaftRuntime runtime) {
    this.runtime = runtime;
    this.lane = runtime.lane("balsa-leases");
    this.callbacks = runtime.pool("balsa-lock", CALLBACK_THREADS_MAX);
  }

  long randomId() {
    return runtime.secureRandom().nextLong();
  }

  RaftRuntime.Origin origin() {
    return runtime.origin();
  }

  long nanoTime() {
    return runtime.nanoTime();
  }

  /** Runs the task on the lane of the timers, after those that were submitted earlier. */
  void execute(Runnable task) {
    lane.execute(task);
  }

  /** Runs the task after the delay, unless the clock stops first. */
  RaftRuntime.Timer after(long nanos, Runnable task) {
    return lane.schedule(Duration.ofNanos(Math.max(0, nanos)), task);
  }

  /** Runs the task after a short pause. */
  void retry(Runnable task) {
    lane.schedule(RETRY_PAUSE, task);
  }

  /** Cancels the timers, and discards further tasks of the lane. */
  void stop() {
    lane.shutdown();
  }
}
