package io.balsa.examples.bench.publish;

import io.balsa.examples.bench.fresh.FreshCommand;
import io.balsa.examples.bench.report.Row;
import java.util.Locale;

/** The results of Balsa and etcd for one case. */
record Pair(Row balsa, Row etcd) {

  /** A figure that the documents show. */
  enum Figure {
    RATE("perSecond", "Operations per second"),
    CPU("serverMicros", "CPU time per operation in µs"),
    MEDIAN("p50Millis", "Median latency in ms"),
    LATENCY("p99Millis", "99th percentile of the latency in ms"),
    MEMORY("residentMebibytes", "Memory of all servers in MiB"),
    OUTAGE("medianMillis", "Time without writes in ms"),
    AMOUNT("amount", "One member as it grows");

    final String field;
    final String title;

    Figure(String field, String title) {
      this.field = field;
      this.title = title;
    }
  }

  /** Returns the display name of the benchmark case, which also mentions any failed calls. */
  String label() {
    String workload = balsa.text("workload") + balsa.text("fault");
    String label =
        switch (workload) {
          case "lifecycle" -> "new cluster, Kubernetes' calls: " + balsa.text("case");
          case "reads" -> "list through kube-apiserver, " + balsa.text("case");
          case "warm" -> "after " + count(balsa, "warmUpSeconds") + " s: " + balsa.text("case");
          case "service" -> "one member on its own core, full load, " + balsa.text("case");
          case "paced" -> "one member, 1,000 calls a second, " + balsa.text("case");
          case "size" ->
              "%s keys of %s B: %s in %s"
                  .formatted(count(balsa, "keys"), count(balsa, "valueBytes"), step(), unit());
          case "watch" -> "watch, " + count(balsa, "clients") + " watchers";
          case "kill" -> "leader killed (SIGKILL)";
          case "pause" -> "leader frozen (SIGSTOP)";
          case "stop" -> "leader stopped (SIGTERM)";
          default ->
              workload
                  + " "
                  + count(balsa, "valueBytes")
                  + " B, "
                  + count(balsa, "clients")
                  + " in flight";
        };
    return withErrors(label);
  }

  String withErrors(String label) {
    String errors = count(balsa, "errors") + " and " + count(etcd, "errors");
    return errors.equals("0 and 0") ? label : label + " (" + errors + " errors)";
  }

  /** Names a step of {@code bench size}. */
  String step() {
    return switch (balsa.text("case")) {
      case "put" -> "p99 of puts";
      case "list" -> "list of 100,000";
      default -> balsa.text("case");
    };
  }

  private String unit() {
    return switch (balsa.text("case")) {
      case "memory" -> "MiB";
      case "put" -> "ms";
      default -> "s";
    };
  }

  /** Returns whether the summary has a row for this case. */
  boolean isInSummary() {
    return switch (balsa.text("workload")) {
      case "service", "paced" -> balsa.text("case").startsWith("after");
      case "lifecycle" -> balsa.text("case").equals(FreshCommand.MEAN);
      case "reads" -> balsa.text("case").equals("three members");
      case "warm" -> true;
      default -> false;
    };
  }

  /** Returns Balsa's figure divided by etcd's; NaN if the case lacks it. */
  double ratio(Figure figure) {
    return balsa.ratio(etcd, figure.field);
  }

  boolean isLoss(Figure figure) {
    return isLoss(ratio(figure), figure == Figure.RATE);
  }

  /** Returns whether the ratio shows that Balsa is worse than the other system. A ratio that rounds to 1.00 counts as equal. */
  static boolean isLoss(double ratio, boolean isRate) {
    return isRate ? ratio < 0.995 : ratio >= 1.005;
  }

  Chart.Bar bar(Figure figure) {
    return new Chart.Bar(label(), "", ratio(figure), isLoss(figure), ratioText(figure));
  }

  String ratioText(Figure figure) {
    return String.format(Locale.ROOT, "%.2f ×", ratio(figure));
  }

  static String count(Row row, String field) {
    return String.format(Locale.ROOT, "%,.0f", row.figure(field).orElse(0));
  }
}
