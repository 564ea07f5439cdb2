package io.balsa.examples.bench.publish;

import io.balsa.examples.bench.report.Row;
import java.util.List;
import java.util.Locale;

/** Renders the results of {@code bench raft}. Without results, the texts are empty. */
record LibraryTables(List<Row> rows) {
  private static final String RATE = "oursPerSecond";
  private static final String CPU = "oursCpuMicros";
  private static final String MEDIAN = "oursP50Millis";

  private static final String SUMMARY_HEADER =
      """

      The library, with a state machine of bytes on three `RaftServer`s and clients over TCP, divided by its peers:

      | | rate | CPU per operation | p50 latency | p99 latency |
      |---|--:|--:|--:|--:|
      """;

  private static final String DETAILS_HEADER =
      """

      ## The library

      The systems alternate in short rounds, and each figure is the median of its rounds. The last column divides Balsa's rate (for events,
      its p50 latency) by that of the row in each round. It shows the median of these ratios, and its 95 % confidence interval.

      | | commands/s | CPU µs | p50 ms | p99 ms | Balsa divided by this |
      |---|--:|--:|--:|--:|--:|
      """;

  /**
   * Returns the table of Balsa's figures relative to the other libraries, and a sentence on the cost of the replicas' state
   * digests.
   */
  String summary() {
    StringBuilder text = new StringBuilder(SUMMARY_HEADER);
    String digests = "";
    for (Row row : rows) {
      if (!row.text("system").startsWith("Balsa")) {
        text.append("| " + label(row));
        List.of(RATE, CPU, MEDIAN, "oursP99Millis")
            .forEach(field -> text.append(ratioCell(row, field)));
        text.append(" |\n");
      } else if (row.text("system").endsWith("no digests")) {
        digests =
            "\nThese figures include the replicas' digests, which change the rate to %s and the CPU time to %s.\n"
                .formatted(withInterval(row, RATE), withInterval(row, CPU));
      }
    }
    return rows.isEmpty() ? "" : text + digests;
  }

  /** Returns the section with the absolute figures. */
  String details() {
    StringBuilder text = new StringBuilder(DETAILS_HEADER);
    for (Row row : rows) {
      text.append("| " + label(row));
      for (String field : List.of("perSecond", "cpuMicros", "p50Millis", "p99Millis")) {
        text.append(row.figure(field).isPresent() ? Pages.cell(row, field) : " |");
      }
      text.append(" | " + withInterval(row, row.figure(RATE).isPresent() ? RATE : MEDIAN) + " |\n");
    }
    return rows.isEmpty() ? "" : text.toString();
  }

  private static String label(Row row) {
    String errors = Pair.count(row, "errors");
    return row.text("system")
        + ", "
        + row.text("case")
        + (errors.equals("0") ? "" : " (" + errors + " errors)");
  }

  private static String ratioCell(Row row, String field) {
    if (row.figure(field).isEmpty()) {
      return " |";
    }
    String ratio = number(row, field) + " ×";
    return Pair.isLoss(row.figure(field).orElseThrow(), field.equals(RATE))
        ? " | **" + ratio + "**"
        : " | " + ratio;
  }

  private static String withInterval(Row row, String field) {
    String ratio = row.figure(field).isEmpty() ? "" : number(row, field) + " ×";
    return row.figure(field + "High").isEmpty()
        ? ratio
        : "%s (%s to %s)".formatted(ratio, number(row, field + "Low"), number(row, field + "High"));
  }

  private static String number(Row row, String field) {
    return String.format(Locale.ROOT, "%.2f", row.figure(field).orElseThrow());
  }
}
