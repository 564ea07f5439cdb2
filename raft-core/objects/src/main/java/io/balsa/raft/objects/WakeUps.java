package io.balsa.raft.objects;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides when an idle worker tries to take a job, from the published numbers of waiting jobs. Thread-safe.
 *
 * <p>If all idle workers reacted at once, one job would cause a command of each. So only a worker that got a job at its last
 * wake-up reacts at once. The others wait for a random time, and stay idle if the number has meanwhile returned to 0, like the
 * hosts that suppress their reports in IGMP. No worker depends on another, so a dead one delays no job.
 */
final class WakeUps {
  /** The longest random delay before a worker reacts to a waiting job. The delay is divided by the number of waiting jobs. */
  private static final long DELAY_NANOS_MAX = Duration.ofSeconds(1).toNanos();

  private final RaftRuntime runtime;
  private final RaftRuntime.Lane lane;
  private final Runnable attempt;

  /**
   * The latest reported numbers of waiting jobs by event key, without zeros. The empty key stands for jobs whose events were
   * missed.
   */
  private final Map<Optional<String>, Report> reports = new HashMap<>();

  /** The total number of waiting jobs in {@link #reports}. */
  private long waiting;

  private long attempts;

  /** When {@link #waiting} last rose from 0, and this worker's delay from then on. */
  private long waitingSince;

  private long delayNanos;

  private boolean isIdle = true;
  private boolean isEager = true;

  /** Whether a report of waiting jobs has woken the worker for its present attempt. False if the attempt directly follows another. */
  private boolean wasWoken;

  private RaftRuntime.Timer timer = () -> {};

  /** A reported number of waiting jobs, and how many attempts to take a job had begun when the report arrived. */
  private record Report(int count, long attempts) {}

  /** @param attempt tries to take a job. It runs on {@code lane}, and not again before {@link #onIdle} */
  WakeUps(RaftRuntime runtime, RaftRuntime.Lane lane, Runnable attempt) {
    this.runtime = runtime;
    this.lane = lane;
    this.attempt = attempt;
  }

  void onReport(String key, int count) {
    update(Optional.of(key), count);
  }

  /** Called at the start and after a gap in the events, when any number of jobs may wait. */
  void onReset() {
    update(Optional.empty(), 1);
  }

  private synchronized void update(Optional<String> key, int count) {
    if (waiting <= 0) {
      waitingSince = runtime.nanoTime();
      delayNanos = runtime.random().nextLong(DELAY_NANOS_MAX);
    }
    Report former = count > 0 ? reports.put(key, new Report(count, attempts)) : reports.remove(key);
    waiting += Math.max(0, count) - (former == null ? 0 : former.count());
    wasWoken |= isIdle;
    schedule();
  }

  synchronized void onTake(boolean hasJob) {
    if (hasJob || wasWoken) {
      isEager = hasJob;
    }
    if (!hasJob) {
      // No job was waiting, so the earlier reports are outdated. A report that has arrived during
      // this attempt stays, because it may be newer than the attempt's result.
      reports.values().removeIf(report -> report.attempts() < attempts);
      waiting = reports.values().stream().mapToLong(Report::count).sum();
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
      attempts++;
      lane.execute(attempt);
    }
  }
}
