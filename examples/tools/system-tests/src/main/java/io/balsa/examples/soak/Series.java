package io.balsa.examples.soak;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleSupplier;

/**
 * The samples of one quantity at equal intervals. The first third of them is the warm-up. The series is level unless
 * the last third lies above the second by more than a margin. For one thread.
 */
final class Series {
  private final Quantity quantity;
  private final String source;
  private final DoubleSupplier gauge;
  private final List<Double> samples = new ArrayList<>();

  /** @param source what the gauge measures, such as a member's name */
  Series(Quantity quantity, String source, DoubleSupplier gauge) {
    this.quantity = quantity;
    this.source = source;
    this.gauge = gauge;
  }

  void sample() {
    samples.add(gauge.getAsDouble());
  }

  Quantity quantity() {
    return quantity;
  }

  String source() {
    return source;
  }

  String name() {
    return quantity.label + " of " + source;
  }

  List<Double> samples() {
    return List.copyOf(samples);
  }

  boolean isLevel() {
    return level(2) <= limit();
  }

  private double limit() {
    return level(1) * quantity.factor + quantity.margin;
  }

  /** Returns the interquartile mean of a third. It ignores spikes, and unlike the median doesn't jump between two modes. */
  private double level(int third) {
    List<Double> part =
        samples.subList(samples.size() * third / 3, samples.size() * (third + 1) / 3);
    int quarter = part.size() / 4;
    return part.stream()
        .sorted()
        .skip(quarter)
        .limit(part.size() - 2L * quarter)
        .mapToDouble(sample -> sample)
        .average()
        .orElseThrow();
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT, "%-38s %7.1f, then %7.1f (limit %.1f)", name(), level(1), level(2), limit());
  }
}
