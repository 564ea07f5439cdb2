package io.balsa.kv.daemon;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.TimeUnit;

/** Detects a lack of CPU time, whether a container's limit or a busy machine causes it. Stateless. */
final class CpuProbe {
  /**
   * The CPU time for which the probe spins. It exceeds two quotas of a container with a CPU limit of 100m, which gets 10 ms in
   * each period of 100 ms.
   */
  private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private static final int SLOWDOWN_MAX = 4;

  private CpuProbe() {}

  /** Spins briefly, and returns whether this thread has got less than a quarter of a processor. */
  static boolean isStarved() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long deadline = System.nanoTime() + SLOWDOWN_MAX * WORK_NANOS;
    long done = threads.getCurrentThreadCpuTime() + WORK_NANOS;
    while (System.nanoTime() - deadline < 0) {
      if (threads.getCurrentThreadCpuTime() >= done) {
        return false;
      }
    }
    return true;
  }
}
