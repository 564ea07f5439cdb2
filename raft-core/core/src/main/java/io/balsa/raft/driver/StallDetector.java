package io.balsa.raft.driver;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if user code blocks a thread of the host: within a second if the thread waits, and after five seconds if it is
 * running, because a busy machine can be the only cause of a short delay. Runs on the host's executor for timers.
 *
 * <p>Unlike {@link ProgressMonitor}, it decides nothing. It logs the stack, and also covers work that no leader needs.
 */
final class StallDetector {
  private static final Logger log = LoggerFactory.getLogger(StallDetector.class);
  private static final long INTERVAL_MILLIS = 250;

  /** If a check is later than this, the machine is overloaded, and the check doesn't count. */
  private static final long LATE_MILLIS = 2 * INTERVAL_MILLIS;

  /** The detector warns after these numbers of consecutive checks in which the thread was waiting, or made no progress. */
  private static final int CHECKS_WAITING = 3;

  private static final int CHECKS_RUNNING = 20;

  private final String self;
  private final Supplier<List<Worker>> workers;
  private long checkedNanos;

  static final class Worker {
    private final Activity activity;
    private final Supplier<@Nullable Thread> thread;
    private long lastSteps;
    private int checksWithoutProgress;
    private int checksWaiting;
    private boolean isReported;

    /** @param thread returns the thread that currently runs the worker, or null if the worker is idle */
    Worker(Activity activity, Supplier<@Nullable Thread> thread) {
      this.activity = activity;
      this.thread = thread;
    }

    /** Counts the consecutive checks that found the worker in the same step. */
    private void check(boolean isWaiting) {
      long steps = activity.steps();
      boolean isStuck = steps == lastSteps && Activity.isBusy(steps);
      lastSteps = steps;
      checksWithoutProgress = isStuck ? checksWithoutProgress + 1 : 0;
      checksWaiting = isStuck && isWaiting ? checksWaiting + 1 : 0;
      isReported &= isStuck;
    }

    private boolean isInSameStep() {
      return activity.steps() == lastSteps;
    }
  }

  StallDetector(String self, Supplier<List<Worker>> workers) {
    this.self = self;
    this.workers = workers;
  }

  void startOn(HostContext host) {
    checkedNanos = host.now();
    host.timers()
        .repeat(
            Duration.ofMillis(INTERVAL_MILLIS),
            () -> {
              long elapsedNanos = host.now() - checkedNanos;
              checkedNanos += elapsedNanos;
              check(TimeUnit.NANOSECONDS.toMillis(elapsedNanos));
            });
  }

  /** Checks all threads once for blocking. Skips a check that comes late, because the whole machine is then overloaded. */
  void check(long elapsedMillis) {
    if (elapsedMillis < LATE_MILLIS) {
      workers.get().forEach(this::check);
    }
  }

  private void check(Worker worker) {
    Thread thread = worker.thread.get();
    worker.check(thread != null && thread.getState() != Thread.State.RUNNABLE);
    if (thread == null || worker.isReported) {
      return;
    }
    if (worker.checksWaiting >= CHECKS_WAITING) {
      report(worker, thread, "waiting", worker.checksWaiting);
    } else if (worker.checksWithoutProgress >= CHECKS_RUNNING) {
      report(worker, thread, "busy", worker.checksWithoutProgress);
    }
  }

  private void report(Worker worker, Thread thread, String activity, int checks) {
    Throwable stack = new Throwable("the current stack of " + thread.getName());
    stack.setStackTrace(thread.getStackTrace());
    if (!worker.isInSameStep()) {
      return; // the stack belongs to a later step
    }
    worker.isReported = true;
    log.warn(
        "{}: the thread {} has been {} in one task for {} ms, and requests are waiting for"
            + " it. If the stack shows a callback of your application, move it to an executor of"
            + " your own, for example with thenAcceptAsync(callback, executor). Otherwise, the"
            + " machine is probably overloaded",
        self,
        thread.getName(),
        activity,
        checks * INTERVAL_MILLIS,
        stack);
  }
}
