package io.balsa.examples.bench.profile;

import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Formats the shares of thread pools in the CPU time of a round. Stateless. */
final class ThreadShares {
  /** The threads of a pool differ only in numbers at the end of their names. */
  private static final Pattern NUMBERS = Pattern.compile("[-#0-9]+$");

  private static final String OTHERS = "(others)";
  private static final double PERCENT_MIN = 0.5;

  private ThreadShares() {}

  /**
   * Returns one line per pool, largest share first. The last line contains the small pools and the threads that have exited.
   *
   * @param microsByThread the CPU time of the threads with each name
   * @param totalMicros the CPU time of all threads
   */
  static String format(Map<String, Long> microsByThread, long totalMicros) {
    Map<String, Double> percents = new TreeMap<>();
    microsByThread.forEach(
        (name, micros) ->
            percents.merge(
                NUMBERS.matcher(name).replaceFirst(""),
                100.0 * micros / Math.max(1, totalMicros),
                Double::sum));
    percents.values().removeIf(percent -> percent < PERCENT_MIN);
    double others = 100 - percents.values().stream().mapToDouble(percent -> percent).sum();
    return percents.entrySet().stream()
            .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
            .map(pool -> line(pool.getKey(), pool.getValue()))
            .collect(Collectors.joining())
        + line(OTHERS, Math.max(0, others));
  }

  private static String line(String pool, double percent) {
    return String.format(Locale.ROOT, "%5.1f %%  %s\n", percent, pool);
  }
}
