package io.balsa.kv.ctl.undo;

import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;

/** Counts keys, and prints the count every few seconds. Not thread-safe. */
final class Progress {
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final PrintWriter out;
  private final String suffix;
  private long reportedNanos = System.nanoTime();
  private long count;

  /** @param suffix the text after the count */
  Progress(PrintWriter out, String suffix) {
    this.out = out;
    this.suffix = suffix;
  }

  void increment() {
    count++;
    if (System.nanoTime() - reportedNanos > REPORT_NANOS) {
      reportedNanos = System.nanoTime();
      out.println(count + " " + suffix);
    }
  }

  long count() {
    return count;
  }
}
