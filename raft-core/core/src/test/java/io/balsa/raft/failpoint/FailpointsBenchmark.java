package io.balsa.raft.failpoint;

import io.balsa.raft.failpoint.library.RaftFailpoint;
import java.lang.management.ManagementFactory;
import java.util.Locale;

/**
 * The cost of a disarmed failpoint: alternates between the same loop with and without one. Run it with
 * {@code java -cp raft-core/core/target/classes:raft-core/core/target/test-classes io.balsa.raft.failpoint.FailpointsBenchmark}.
 */
final class FailpointsBenchmark {
  private static final int LOOPS = 200_000_000;
  private static final int TURNS = 7;

  private FailpointsBenchmark() {}

  public static void main(String[] args) {
    long sink = 0;
    for (int turn = 0; turn < TURNS; turn++) {
      long start = cpuNanos();
      sink += without(LOOPS, turn);
      long between = cpuNanos();
      sink += with(LOOPS, turn);
      long end = cpuNanos();
      System.out.printf(
          Locale.ROOT,
          "without %.3f ns, with %.3f ns%n",
          (double) (between - start) / LOOPS,
          (double) (end - between) / LOOPS);
    }
    System.out.println(sink);
  }

  /** The CPU time of this thread, which other load on the machine does not affect. */
  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  private static long without(int loops, long seed) {
    long x = seed + 1;
    for (int i = 0; i < loops; i++) {
      x ^= x << 13;
      x ^= x >>> 7;
      x ^= x << 17;
    }
    return x;
  }

  private static long with(int loops, long seed) {
    long x = seed + 1;
    for (int i = 0; i < loops; i++) {
      x ^= x << 13;
      x ^= x >>> 7;
      Failpoints.at(RaftFailpoint.APPLY_BEFORE);
      x ^= x << 17;
    }
    return x;
  }
}
