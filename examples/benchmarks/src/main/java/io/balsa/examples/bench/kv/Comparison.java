package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.profile.Profiler;
import io.balsa.examples.bench.report.Ratios;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.bench.report.Row;
import io.balsa.examples.process.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Runs each workload against several clusters alternately. Reports the medians of all rounds, and the ratios between
 * Balsa and etcd. Single-threaded.
 */
public final class Comparison {
  private final Report report;
  private final List<Subject> subjects;
  private final int connectionsMax;
  private final int rounds;
  private final Duration measured;
  private final Duration warmUp;

  /** @param quick whether to use the default durations of a quick run */
  public Comparison(
      Report report,
      List<Subject> subjects,
      int connectionsMax,
      RoundOptions options,
      boolean quick) {
    this.report = report;
    this.subjects = subjects;
    this.connectionsMax = connectionsMax;
    this.rounds = options.count(quick);
    this.measured = options.measured(quick);
    this.warmUp = options.warmUp(quick);
  }

  /** Runs the workload against each cluster without measuring it, so that the JIT compiles the measured code. */
  public void warmUp(Workload workload) {
    for (Subject subject : subjects) {
      report.progress(workload.name() + ", warming up: " + subject.name());
      try (Connections connections = subject.connect(connectionsMax)) {
        workload.prepare(subject, connections);
        Row ignored = workload.run(subject, connections, new Span(Duration.ZERO, warmUp));
        assert ignored.figure("p50Millis").isPresent();
      }
    }
  }

  /** Adds one row per cluster to the report. */
  public void measure(Workload workload) {
    Measurement measurement = new Measurement(workload);
    while (measurement.hasNextRound()) {
      measurement.nextRound();
    }
    measurement.rows().forEach(report::add);
  }

  /**
   * Profiles a workload that has been measured. A recording takes CPU time itself, so the threads are compared in a
   * separate round.
   *
   * @param name the start of the files' names
   */
  public void profile(Workload workload, Profiler profiler, String name) {
    for (Subject subject : subjects) {
      report.progress(workload.title() + ", profiling: " + subject.name());
      LocalCluster cluster = subject.cluster().orElseThrow();
      String prefix = name + "-" + subject.name();
      boolean isEtcd = subject.name().equals(Subject.ETCD);
      try (Connections connections = connect(subject, workload)) {
        Consumer<Runnable> round =
            onLoad -> {
              var unused = workload.run(subject, connections, span(onLoad));
            };
        if (!isEtcd) { // Go doesn't name its threads.
          profiler.writeThreadShares(prefix, cluster, round);
        }
        Profiler.Format format = isEtcd ? Profiler.Format.PPROF : Profiler.Format.FLIGHT_RECORDER;
        if (!profiler.record(prefix, cluster, format, measured, round)) {
          report.say(prefix + ": no recording, because this package has no Flight Recorder");
        }
      }
    }
  }

  private Span span(Runnable onLoad) {
    return new Span(measured.dividedBy(4), measured, onLoad);
  }

  private Connections connect(Subject subject, Workload workload) {
    int members = subject.endpoints().size();
    return subject.connect(Math.min(connectionsMax, Math.max(members, workload.clients())));
  }

  /** The rounds of one workload. The rounds of several measurements can alternate. */
  public final class Measurement {
    private final Workload workload;
    private final Map<String, List<Row>> results = new LinkedHashMap<>();
    private int round;

    public Measurement(Workload workload) {
      this.workload = workload;
    }

    public boolean hasNextRound() {
      return round < rounds;
    }

    /** Runs the workload once against each cluster. */
    public void nextRound() {
      round++;
      for (Subject subject : subjects) {
        report.progress(
            workload.title() + ", round " + round + " of " + rounds + ": " + subject.name());
        try (Connections connections = connect(subject, workload)) {
          if (round == 1) {
            workload.prepare(subject, connections);
          }
          results
              .computeIfAbsent(subject.name(), name -> new ArrayList<>())
              .add(workload.run(subject, connections, span(() -> {})));
        }
      }
    }

    /** Returns one row per cluster. */
    public List<Row> rows() {
      Map<String, Row> medians = new LinkedHashMap<>();
      results.forEach((name, rows) -> medians.put(name, Ratios.medians(rows)));
      return subjects.stream().map(subject -> complete(workload, subject, medians)).toList();
    }
  }

  private static Row complete(Workload workload, Subject subject, Map<String, Row> medians) {
    Row row =
        new Row()
            .with("workload", workload.name())
            .with("clients", workload.clients())
            .with("valueBytes", workload.valueBytes())
            .with("system", subject.name())
            .with(medians.getOrDefault(subject.name(), new Row()));
    Row peer = medians.get(subject.peer());
    if (peer != null && !subject.name().equals(subject.peer())) {
      row.with("toPerSecond", Ratios.of(row, peer, "perSecond"))
          .with("toServerMicros", Ratios.of(row, peer, "serverMicros"))
          .with("toP50Millis", Ratios.of(row, peer, "p50Millis"))
          .with("toP99Millis", Ratios.of(row, peer, "p99Millis"));
    }
    return row;
  }
}
