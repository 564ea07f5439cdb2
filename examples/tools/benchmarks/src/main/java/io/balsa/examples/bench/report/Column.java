package io.balsa.examples.bench.report;

import java.util.Locale;

/**
 * A column of a table, and a field of a JSON line. The heading may be wider than {@code width}. Immutable.
 *
 * @param ratioOf the figure that this column compares between two systems; empty for other columns
 */
public record Column(String name, String heading, int width, int digits, String ratioOf) {
  /** Creates a left-aligned text column. */
  public static Column text(String name, String heading, int width) {
    return new Column(name, heading, width, -1, "");
  }

  /** Creates a right-aligned number column. */
  public static Column number(String name, String heading, int digits) {
    return new Column(name, heading, 7, digits, "");
  }

  /** Creates a column for Balsa's figure divided by etcd's, which {@link Report#compare} computes. */
  public static Column ratio(String name, String heading, String figure) {
    return new Column(name, heading, 7, 2, figure);
  }

  String title() {
    return pad(heading);
  }

  String cell(Row row) {
    if (digits >= 0 && row.figure(name).isPresent()) {
      return pad(String.format(Locale.ROOT, "%,." + digits + "f", row.figure(name).getAsDouble()));
    }
    return pad(row.text(name).isEmpty() ? "-" : row.text(name));
  }

  private String pad(String text) {
    String blank = " ".repeat(Math.max(0, Math.max(width, heading.length()) - text.length()));
    return digits < 0 ? text + blank : blank + text;
  }
}
