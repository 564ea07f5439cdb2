package io.balsa.examples.bench.raft;

import io.balsa.examples.bench.report.Row;
import java.util.List;
import java.util.stream.IntStream;

/** Compares two systems round by round, so that a drift of the machine's speed cancels out. Stateless. */
final class Ratios {
  /**
   * The minimum number of rounds for a confidence interval. With fewer, even the lowest and highest ratio enclose the median with
   * less than 95 % confidence.
   */
  private static final int INTERVAL_ROUNDS_MIN = 6;

  private Ratios() {}

  /** Returns the medians of Balsa's figures divided by the other system's, with their 95 % confidence intervals. */
  static Row of(List<Row> ours, List<Row> theirs) {
    return of("oursPerSecond", "perSecond", ours, theirs)
        .with(of("oursCpuMicros", "cpuMicros", ours, theirs))
        .with(of("oursP50Millis", "p50Millis", ours, theirs))
        .with(of("oursP99Millis", "p99Millis", ours, theirs));
  }

  private static Row of(String name, String figure, List<Row> ours, List<Row> theirs) {
    double[] sorted =
        IntStream.range(0, ours.size())
            .mapToDouble(round -> ours.get(round).ratio(theirs.get(round), figure))
            .filter(ratio -> !Double.isNaN(ratio))
            .sorted()
            .toArray();
    int count = sorted.length;
    Row row = new Row();
    if (count > 0) {
      row.with(name, (sorted[(count - 1) / 2] + sorted[count / 2]) / 2);
    }
    if (count >= INTERVAL_ROUNDS_MIN) {
      // The interval of the sign test, by the normal approximation of the binomial distribution.
      int outside = (int) ((count - 1 - 1.96 * Math.sqrt(count)) / 2);
      row.with(name + "Low", sorted[outside]).with(name + "High", sorted[count - 1 - outside]);
    }
    return row;
  }
}
