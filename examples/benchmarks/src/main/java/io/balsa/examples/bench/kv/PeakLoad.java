package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The linearizable ranges and the puts of {@code bench kv} with 256 clients, after a warm-up. */
public final class PeakLoad {
  private static final int CLIENTS = 256;
  private static final int CONNECTIONS = 30;

  private PeakLoad() {}

  /** Returns a row for ranges and one for puts. Each has half of the warm-up, right before its measurement. */
  public static List<Row> measure(Subject subject, Duration warmUp, Duration measured) {
    List<Row> rows = new ArrayList<>();
    try (Connections connections = subject.connect(CONNECTIONS)) {
      for (String name : List.of("range", "put")) {
        Workload workload = workload(name);
        if (!warmUp.isZero()) {
          var unused =
              workload.run(
                  subject, connections, new Span(Duration.ZERO, warmUp.dividedBy(2), () -> {}));
        }
        Row row =
            workload.run(subject, connections, new Span(measured.dividedBy(4), measured, () -> {}));
        rows.add(
            row.with("case", name + ", " + CLIENTS + " in flight")
                .with("warmUpSeconds", warmUp.toSeconds()));
      }
    }
    return rows;
  }

  /** Measures only puts, without a warm-up. */
  public static Row puts(Subject subject, Duration measured) {
    try (Connections connections = subject.connect(CONNECTIONS)) {
      return workload("put").run(subject, connections, new Span(Duration.ZERO, measured, () -> {}));
    }
  }

  private static Workload workload(String name) {
    return Catalogue.all().stream()
        .filter(each -> each.name().equals(name) && each.clients() == CLIENTS)
        .findFirst()
        .orElseThrow();
  }
}
