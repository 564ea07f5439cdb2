package io.balsa.examples.bench.report;

import java.util.Locale;
import java.util.OptionalInt;

/**
 * A column of a table, and a field of a JSON line. The heading may be wider than {@code width}. Immutable.
 *
 * @param digits the decimal places of a number; empty for a text column
 * @param ratioOf the figure that this column compares between two systems; empty for other columns
 */
public record Column(String name, String heading, int width, OptionalInt digits, String ratioOf) {
  private static final int NUMBER_WIDTH = 7;

  /** Creates a left-aligned text column. */
  public static Column text(String name, String heading, int width) {
    return new Column(name, heading, width, OptionalInt.empty(), "");
  }

  /** Creates a right-aligned number column. */
  public static Column number(String name, String heading, int digits) {
    return new Column(name, heading, NUMBER_WIDTH, OptionalInt.of(digits), "");
  }

  /** Creates a column for Balsa's figure divided by etcd's, which {@link Report#compare} computes. */
  public static Column ratio(String name, String heading, String figure) {
    return new Column(name, heading, NUMBER_WIDTH, OptionalInt.of(2), figure);
  }

  String title() {
    return pad(heading);
  }

  String cell(Row row) {
    if (digits.isPresent() && row.figure(name).isPresent()) {
      return pad(
          String.format(
              Locale.ROOT, "%,." + digits.getAsInt() + "f", row.figure(name).getAsDouble()));
    }
    return pad(row.text(name).isEmpty() ? "-" : row.text(name));
  }

  private String pad(String text) {
    String blank = " ".repeat(Math.max(0, Math.max(width, heading.length()) - text.length()));
    return digits.isEmpty() ? text + blank : blank + text;
  }
}
