package io.balsa.examples.bench.measure;

import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** A latency histogram with three significant digits. Not thread-safe. */
public final class Latency {
  private static final long MOST_NANOS = TimeUnit.MINUTES.toNanos(2);
  private static final double NANOS_PER_MILLI = 1e6;

  private final Histogram histogram = new Histogram(MOST_NANOS, 3);

  public void record(long nanos) {
    histogram.recordValue(Math.min(Math.max(nanos, 1), MOST_NANOS));
  }

  public long count() {
    return histogram.getTotalCount();
  }

  public void clear() {
    histogram.reset();
  }

  /** Returns a percentile in milliseconds, or NaN if no latency was recorded. */
  public double millis(double percent) {
    return count() == 0 ? Double.NaN : histogram.getValueAtPercentile(percent) / NANOS_PER_MILLI;
  }
}
