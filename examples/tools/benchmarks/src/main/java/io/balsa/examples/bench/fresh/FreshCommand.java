package io.balsa.examples.bench.fresh;

import io.balsa.examples.bench.kubernetes.Lifecycle;
import io.balsa.examples.bench.kubernetes.ServiceLoad;
import io.balsa.examples.bench.kv.Meter;
import io.balsa.examples.bench.kv.PeakLoad;
import io.balsa.examples.bench.kv.QuietLoad;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.TargetOptions;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Programs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench fresh}: members that have just started, compared with etcd. */
@Command(
    name = "fresh",
    description =
        "Starts a new cluster for each round. Alternates between Balsa and etcd if etcd is installed. To measure a package, set BALSA_SERVER to its bin/balsa.",
    footerHeading = "%nFigures (medians of the rounds):%n",
    footer = {
      "  OPS/S      calls or complete lists per second",
      "  P50, P99   milliseconds per call or list",
      Meter.COSTS,
      "Workloads:",
      "  lifecycle  Kubernetes' calls create, update, read and delete nodes and pods, in phases. The last rows have",
      "             the geometric means of the phases, and the memory at the end",
      "  reads      consistent lists through kube-apiserver, each after a write to another resource. The rate and",
      "             the costs include the writes and the API server",
      "  quiet      50 puts and 200 ranges a second, with 20 watches. CPU/OP includes the members' start",
      "  warm       ranges and puts of 256 clients, one client's puts, and 100 watchers, after a warm-up",
      "  service    64 workers make a control plane's steady calls to one member, which has a processor of its own",
      "  paced      the same at 1,000 calls a second"
    })
public final class FreshCommand extends BenchCommand {
  /** The name of the result row with the geometric means over all phases of the workload {@code lifecycle}. */
  public static final String MEAN = "mean of the phases";

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("workload", "WORKLOAD", 9),
          Column.text("case", "CASE", 21),
          Column.text("system", "SYSTEM", 6),
          Column.number("perSecond", "   OPS/S", 1),
          Column.number("p50Millis", "P50", 2),
          Column.number("p99Millis", "P99", 2),
          Column.number("serverMicros", "CPU/OP", 0),
          Column.number("generatorMicros", "GEN/OP", 0),
          Column.number("residentMebibytes", "RSS MB", 0),
          Column.number("errors", "ERR", 0),
          Column.ratio("toPerSecond", "×OPS", "perSecond"),
          Column.ratio("toServerMicros", "×CPU", "serverMicros"),
          Column.ratio("toP50Millis", "×P50", "p50Millis"),
          Column.ratio("toP99Millis", "×P99", "p99Millis"),
          Column.ratio("toResidentMebibytes", "×RSS", "residentMebibytes"));

  private static final int NODES = 1_000;
  private static final int PACED_RATE = 1_000;
  private static final Duration GENERATOR_WARM_UP = Duration.ofSeconds(2);

  private enum Load {
    LIFECYCLE,
    READS,
    QUIET,
    WARM,
    SERVICE,
    PACED;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Mixin private TargetOptions targets = new TargetOptions();

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description =
          "Comma-separated workloads to run (default: all; reads only if kube-apiserver is on the PATH).")
  private List<Load> only = List.of();

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "Rounds per case (default: 5; quick: 1).")
  private @Nullable Integer rounds;

  @Option(
      names = "--members",
      paramLabel = "N",
      description = "lifecycle, quiet, warm: the size of the clusters (default: 3).")
  private int members = Subject.MEMBERS;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description =
          "lifecycle: the number of nodes, with ten pods each (default: 1000; quick: 32).")
  private @Nullable Integer nodes;

  @Option(
      names = "--through",
      paramLabel = "NAME",
      split = ",",
      description =
          "reads: the members that the API server uses: single, or of three leader, follower1, follower2, all (default: each of these).")
  private List<ConsistentReads.Route> routes = List.of(ConsistentReads.Route.values());

  @Option(
      names = "--lists",
      paramLabel = "N",
      description = "reads: lists per round (default: 150; quick: 5).")
  private @Nullable Integer lists;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description =
          "quiet, warm, service, paced: the measured duration (default: 300, 5, 30, 30; quick: 1).")
  private @Nullable Integer seconds;

  @Option(
      names = "--warm-up",
      paramLabel = "S",
      description = "warm, service, paced: the warm-up of each case (default: 60; quick: 0).")
  private @Nullable Integer warmUp;

  private List<String> systems = List.of();

  public FreshCommand() {}

  @Override
  protected void measure(Report report) {
    systems = targets.chosen(report);
    atLeast("--rounds", rounds, 1);
    atLeast("--nodes", nodes, Lifecycle.CLIENTS);
    atLeast("--lists", lists, 1);
    atLeast("--seconds", seconds, 1);
    atLeast("--warm-up", warmUp, 0);
    report.begin(COLUMNS);
    for (Load load : only.isEmpty() ? List.of(Load.values()) : only) {
      if (load == Load.READS && only.isEmpty() && Programs.onPath(ApiServer.PROGRAM).isEmpty()) {
        report.say("skipping reads, because " + ApiServer.PROGRAM + " isn't on the PATH");
        continue;
      }
      if (!isQuick()) {
        report.progress(load + ": warming up the load generator");
        warmUpGenerator(load);
      }
      measure(report, load);
    }
  }

  private void measure(Report report, Load load) {
    switch (load) {
      case LIFECYCLE -> {
        int count = chosen(nodes, Lifecycle.CLIENTS, NODES);
        report.compare(
            means(
                compare(
                    report, load, onCluster(members, subject -> Lifecycle.run(subject, count)))));
      }
      case READS -> {
        int count = chosen(lists, 5, 150);
        for (ConsistentReads.Route route : routes) {
          compare(report, load, system -> List.of(ConsistentReads.measure(system, route, count)));
        }
      }
      case QUIET -> {
        Duration time = Duration.ofSeconds(chosen(seconds, 1, 300));
        compare(
            report, load, onCluster(members, subject -> List.of(QuietLoad.measure(subject, time))));
      }
      case WARM -> {
        Duration before = Duration.ofSeconds(chosen(warmUp, 0, 60));
        Duration time = Duration.ofSeconds(chosen(seconds, 1, 5));
        compare(
            report, load, onCluster(members, subject -> PeakLoad.measure(subject, before, time)));
      }
      case SERVICE, PACED -> {
        Duration before = Duration.ofSeconds(chosen(warmUp, 0, 60));
        Duration time = Duration.ofSeconds(chosen(seconds, 1, 30));
        compare(
            report,
            load,
            system -> {
              try (Subject member = Subject.onOneProcessor(system)) {
                return ServiceLoad.measure(
                    member, load == Load.PACED ? PACED_RATE : 0, before, time);
              }
            });
      }
    }
  }

  private void warmUpGenerator(Load load) {
    switch (load) {
      case LIFECYCLE -> warmUpWith(subject -> Lifecycle.run(subject, NODES));
      case READS -> ConsistentReads.warmUp(systems.get(0));
      case QUIET ->
          warmUpWith(subject -> PeakLoad.measure(subject, Duration.ZERO, GENERATOR_WARM_UP));
      case SERVICE, PACED ->
          warmUpWith(subject -> ServiceLoad.measure(subject, 0, Duration.ZERO, GENERATOR_WARM_UP));
      case WARM -> {} // The members' warm-up includes it.
    }
  }

  /**
   * Warms up the load generator with one unmeasured round for each system. Uses clusters of one member, which leave the most CPU
   * time to the JIT compiler.
   */
  private void warmUpWith(Function<Subject, List<Row>> round) {
    for (String system : systems) {
      var _ = onCluster(1, round).apply(system);
    }
  }

  private static Function<String, List<Row>> onCluster(
      int size, Function<Subject, List<Row>> round) {
    return system -> {
      try (Subject subject = Subject.open(system, size, List.of())) {
        return round.apply(subject);
      }
    };
  }

  /** Reports and returns the systems' medians for each case. */
  private List<List<Row>> compare(Report report, Load load, Function<String, List<Row>> round) {
    List<List<Row>> cases =
        report.alternateCases(
            load.toString(),
            chosen(rounds, 1, 5),
            systems,
            system ->
                round.apply(system).stream()
                    .map(row ->
                        new Row()
                            .with("workload", load.toString())
                            .with("system", system)
                            .with(row))
                    .toList());
    cases.forEach(report::compare);
    return cases;
  }

  /**
   * Returns a row for each system, with the geometric mean of each figure over all phases. The ratio of two such means is the
   * geometric mean of the phases' ratios.
   */
  static List<Row> means(List<List<Row>> phases) {
    List<Row> means = new ArrayList<>();
    for (Row last : phases.get(phases.size() - 1)) {
      int system = means.size();
      Row mean =
          new Row()
              .with("workload", last.text("workload"))
              .with("system", last.text("system"))
              .with("case", MEAN);
      for (String name : List.of("nodes", "errors", "residentMebibytes")) {
        mean.with(name, last.figure(name).orElse(Double.NaN));
      }
      for (String name :
          List.of("perSecond", "p50Millis", "p99Millis", "serverMicros", "generatorMicros")) {
        double logs =
            phases.stream()
                .mapToDouble(phase -> Math.log(phase.get(system).figure(name).orElse(Double.NaN)))
                .sum();
        mean.with(name, Math.exp(logs / phases.size()));
      }
      means.add(mean);
    }
    return means;
  }
}
