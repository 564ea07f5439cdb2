package io.balsa.examples.bench.report;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.TreeSet;
import java.util.function.Function;

/** Computes the medians of all rounds, and the ratios between systems. */
public final class Ratios {
  private Ratios() {}

  /** Returns the median, or NaN if there are no values. */
  public static double median(List<Double> values) {
    double[] sorted = values.stream().mapToDouble(Double::doubleValue).sorted().toArray();
    if (sorted.length == 0) {
      return Double.NaN;
    }
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }

  /** Returns a row with the median of each figure. */
  public static Row medians(List<Row> rounds) {
    Row medians = new Row();
    TreeSet<String> names = new TreeSet<>();
    rounds.forEach(round -> names.addAll(round.fields().keySet()));
    for (String name : names) {
      List<Double> values = new ArrayList<>();
      rounds.forEach(round -> round.figure(name).ifPresent(values::add));
      medians.with(name, median(values));
    }
    return medians;
  }

  /** Measures the systems in turn for the given number of rounds, and returns the medians of each system. */
  public static Map<String, Row> mediansOfRounds(
      Report report,
      String title,
      int rounds,
      Collection<String> systems,
      Function<String, Row> measure) {
    Map<String, List<Row>> results = new LinkedHashMap<>();
    for (int round = 1; round <= rounds; round++) {
      for (String system : systems) {
        report.progress(title + ", round " + round + " of " + rounds + ": " + system);
        results.computeIfAbsent(system, name -> new ArrayList<>()).add(measure.apply(system));
      }
    }
    Map<String, Row> medians = new LinkedHashMap<>();
    results.forEach((system, rows) -> medians.put(system, medians(rows)));
    return medians;
  }

  /** Returns the figure of {@code ours} divided by that of {@code theirs}, if both exist. */
  public static OptionalDouble of(Row ours, Row theirs, String figure) {
    OptionalDouble mine = ours.figure(figure);
    OptionalDouble other = theirs.figure(figure);
    boolean comparable = mine.isPresent() && other.isPresent() && other.getAsDouble() > 0;
    return comparable
        ? OptionalDouble.of(mine.getAsDouble() / other.getAsDouble())
        : OptionalDouble.empty();
  }
}
