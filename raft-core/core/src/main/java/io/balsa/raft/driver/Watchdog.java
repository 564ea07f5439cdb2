package io.balsa.raft.driver;

import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The thread "balsa-watchdog", which checks the host's other threads. It never runs user code. Thread-safe. */
final class Watchdog {
  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(
          1, task -> new Thread(task, "balsa-watchdog"), new ThreadPoolExecutor.DiscardPolicy());

  void after(Duration delay, Runnable check) {
    var unused = thread.schedule(check, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  void every(Duration pause, Runnable check) {
    long nanos = pause.toNanos();
    var unused = thread.scheduleWithFixedDelay(check, nanos, nanos, TimeUnit.NANOSECONDS);
  }

  /** Discards all pending and future checks. */
  void stop() {
    thread.shutdownNow();
  }
}
