package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures four workloads of {@code bench kv} after a warm-up: reads, concurrent puts, sequential puts, and watches. */
public final class PeakLoad {
  private static final int CLIENTS = 256;
  private static final int WATCHERS = 100;
  private static final int CONNECTIONS = 30;

  private PeakLoad() {}

  /** Returns a row for each workload. Each has a warm-up of its own, because it runs other code. */
  public static List<Row> measure(Subject subject, Duration warmUp, Duration measured) {
    List<Row> rows = new ArrayList<>();
    try (Connections connections = subject.connect(CONNECTIONS)) {
      for (Workload workload :
          List.of(
              workload("range", CLIENTS),
              workload("put", CLIENTS),
              workload("put", 1),
              workload("watch", WATCHERS))) {
        if (!warmUp.isZero()) {
          var _ = workload.run(subject, connections, new Span(Duration.ZERO, warmUp));
        }
        Row row = workload.run(subject, connections, new Span(measured.dividedBy(4), measured));
        String unit = workload.name().equals("watch") ? " watchers" : " in flight";
        rows.add(
            row.with("case", workload.name() + ", " + workload.clients() + unit)
                .with("warmUpSeconds", warmUp.toSeconds()));
      }
    }
    return rows;
  }

  /** Measures only puts, without a warm-up. */
  public static Row puts(Subject subject, Duration measured) {
    try (Connections connections = subject.connect(CONNECTIONS)) {
      return workload("put", CLIENTS).run(subject, connections, new Span(Duration.ZERO, measured));
    }
  }

  private static Workload workload(String name, int clients) {
    return Catalogue.all().stream()
        .filter(each -> each.name().equals(name) && each.clients() == clients)
        .findFirst()
        .orElseThrow();
  }
}
