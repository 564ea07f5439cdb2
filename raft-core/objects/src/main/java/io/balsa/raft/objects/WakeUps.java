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
  /** The longest delay for one waiting job. Several jobs divide it. */
  private static final long DELAY_NANOS_MAX = Duration.ofSeconds(1).toNanos();

  private final RaftRuntime runtime;
  private final RaftRuntime.Lane lane;
  private final Runnable attempt;

  /** The positive numbers by the keys of their events. The empty key stands for jobs whose events were missed. */
  private final Map<Optional<String>, Report> reports = new HashMap<>();

  /** The sum of the reports. */
  private long waiting;

  private long attempts;

  /** When {@link #waiting} last rose from 0, and this worker's delay from then on. */
  private long waitingSince;

  private long delayNanos;

  private boolean isIdle = true;
  private boolean isEager = true;

  /** Whether the present attempt follows a report, and not directly another attempt. */
  private boolean wasWoken;

  private RaftRuntime.Timer timer = () -> {};

  /** A number of jobs, which arrived after this many attempts had begun. */
  private record Report(int count, long attempts) {}

  /** @param attempt runs on the lane, and not again before {@link #onIdle} */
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
      // A report that has arrived during this attempt may be newer than its result.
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
