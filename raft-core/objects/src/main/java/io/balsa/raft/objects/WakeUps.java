package io.balsa.raft.objects;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;

/**
 * Decides when an idle worker tries to take a job, from the published numbers of waiting jobs. Thread-safe.
 *
 * <p>If all idle workers reacted at once, one job would cause a command of each. So only a worker that got a job at its last
 * wake-up reacts at once. The others wait for a random time, and stay idle if the number has meanwhile returned to 0, like the
 * hosts that suppress their reports in IGMP. No worker depends on another, so a dead one delays no job.
 */
final class WakeUps {
  /** The longest delay for one waiting job. Several jobs divide it. */
  private static final long DELAY_NANOS_MAX = Duration.ofSeconds(1).toNanos();

  private final RaftRuntime runtime;
  private final RaftRuntime.Lane lane;
  private final Runnable attempt;

  private int waiting;

  /** When {@link #waiting} last rose from 0, and this worker's delay from then on. */
  private long waitingSince;

  private long delayNanos;

  private boolean isIdle = true;
  private boolean isEager = true;

  /** Whether the present attempt follows a report, and not directly another attempt. */
  private boolean wasWoken;

  /** Whether a report has arrived since the present attempt began. It may be newer than that attempt's result. */
  private boolean hasNewReport;

  private RaftRuntime.Timer timer = () -> {};

  /** @param attempt runs on the lane, and not again before {@link #onIdle} */
  WakeUps(RaftRuntime runtime, RaftRuntime.Lane lane, Runnable attempt) {
    this.runtime = runtime;
    this.lane = lane;
    this.attempt = attempt;
  }

  synchronized void onReport(int count) {
    if (waiting <= 0) {
      waitingSince = runtime.nanoTime();
      delayNanos = runtime.random().nextLong(DELAY_NANOS_MAX);
    }
    waiting = count;
    hasNewReport = true;
    wasWoken |= isIdle;
    schedule();
  }

  synchronized void onTake(boolean hasJob) {
    if (hasJob || wasWoken) {
      isEager = hasJob;
    }
    if (!hasJob && !hasNewReport) {
      waiting = 0;
    }
  }

  synchronized void onIdle() {
    isIdle = true;
    wasWoken = false;
    schedule();
  }

  private synchronized void schedule() {
    timer.cancel();
    if (!isIdle || waiting <= 0) {
      return;
    }
    long left = isEager ? 0 : waitingSince + delayNanos / waiting - runtime.nanoTime();
    if (left > 0) {
      timer = lane.schedule(Duration.ofNanos(left), this::schedule);
    } else {
      isIdle = false;
      hasNewReport = false;
      lane.execute(attempt);
    }
  }
}
