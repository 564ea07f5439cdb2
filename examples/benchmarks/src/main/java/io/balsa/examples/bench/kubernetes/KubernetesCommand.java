package io.balsa.examples.bench.kubernetes;

import io.balsa.examples.bench.kv.Comparison;
import io.balsa.examples.bench.kv.ComparisonOptions;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Workload;
import io.balsa.examples.bench.profile.Profiler;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Ratios;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.examples.process.ExampleException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench kubernetes}: the store of a Kubernetes cluster, compared with etcd. */
@Command(
    name = "kubernetes",
    description = {
      "Makes the calls of Kubernetes' API servers to three members on this machine. Alternates"
          + " between Balsa and etcd if etcd is installed. Needs no programs of Kubernetes. The"
          + " objects have typical sizes and the storage format of Kubernetes. etcd runs with GOGC=400,"
          + " unless this variable is set."
    },
    footerHeading = "%nFigures (medians of the rounds):%n",
    footer = {
      "  OPS/S      calls per second (list-…: complete lists; api-server-start: starts)",
      "  P50, P99   milliseconds per call, list or start",
      "  EV P50, EV P99 milliseconds from a write until all API servers have its event",
      "  CPU/OP     CPU microseconds of all members per operation; depends least on other"
          + " processes",
      "  GEN/OP     CPU microseconds of the load generator per operation; it competes with the"
          + " members for the CPU",
      "  RSS MB     resident memory of all members; DISK MB size of their files",
      "  LISTS/S    complete lists per second that the ten clients received beside the renewals",
      "  QUIET P99  p99 of the renewals without lists; ×QUIET p99 with lists, divided by this"
          + " figure",
      "  ×SCALE     CPU/OP divided by that of the same system at the first --scale",
      "  ERR        failed calls",
      "  ×OPS, ×CPU, ×P50, ×P99 Balsa divided by etcd in the same run; higher is better for OPS,"
          + " lower for the others",
      "",
      "Workloads: mix (all calls of a cluster whose pods live for ten minutes: renewals of node"
          + " leases, updates of nodes and",
      "pods, events, reads, lists, compaction), list-500, list-10000 and list-stream (all pods, in"
          + " pages or with RangeStream),",
      "api-server-start (lists and watches all resources), writes+start (the same after writes to a"
          + " twentieth of the nodes and pods;",
      "P50 and P99 exclude the writes), renewals+lists (lease renewals while ten clients list all"
          + " pods).",
      "docs/store/scale.md describes the model."
    })
public final class KubernetesCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("workload", "WORKLOAD", 16),
          Column.number("nodes", "NODES", 0),
          Column.text("system", "SYSTEM", 9),
          Column.number("perSecond", "OPS/S", 1),
          Column.number("p50Millis", "P50", 2),
          Column.number("p99Millis", "P99", 2),
          Column.number("eventP50Millis", "EV P50", 2),
          Column.number("eventP99Millis", "EV P99", 2),
          Column.number("serverMicros", "CPU/OP", 0),
          Column.number("generatorMicros", "GEN/OP", 0),
          Column.number("residentMebibytes", "RSS MB", 0),
          Column.number("diskMebibytes", "DISK MB", 0),
          Column.number("errors", "ERR", 0),
          Column.number("toPerSecond", "×OPS", 2),
          Column.number("toServerMicros", "×CPU", 2),
          Column.number("toP50Millis", "×P50", 2),
          Column.number("toP99Millis", "×P99", 2),
          Column.number("toFirstScale", "×SCALE", 2),
          Column.number("listsPerSecond", "LISTS/S", 1),
          Column.number("quietP99Millis", "QUIET P99", 2),
          Column.number("toQuiet", "×QUIET", 2));
  private static final List<String> FLAGS = List.of("--quota-backend-bytes=34359738368");

  /** With fewer garbage collections, etcd needs more memory, but up to 25 % less CPU time for these workloads. */
  private static final Map<String, String> ETCD_ENVIRONMENT =
      Map.of("GOGC", System.getenv().getOrDefault("GOGC", "400"));

  private static final int CONNECTIONS = 30;
  private static final int FLOOD_CLIENTS = 10;
  private static final int LIST_CLIENTS = 4;

  @Mixin private ComparisonOptions options = new ComparisonOptions();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "The number of nodes (default: 5000; quick: 200).")
  private @Nullable Integer nodes;

  @Option(
      names = "--pods",
      paramLabel = "N",
      description = "The number of pods (default: two per node).")
  private @Nullable Integer pods;

  @Option(
      names = "--scale",
      paramLabel = "N",
      split = ",",
      description =
          "Multiply the numbers of nodes and pods. With several numbers, such as 1,20, start clusters for each of them and alternate between them (default: 1).")
  private List<Integer> scales = List.of(1);

  @Option(
      names = "--api-servers",
      paramLabel = "N",
      description = "The number of API servers that watch all resources (default: 3).")
  private int apiServers = 3;

  @Option(
      names = "--clients",
      paramLabel = "N",
      description = "Calls in flight in the workload mix (default: 100; quick: 16).")
  private @Nullable Integer clients;

  public KubernetesCommand() {}

  @Override
  protected void measure(Report report) {
    int nodeCount = chosen(nodes, 200, 5_000);
    ClusterSize size = new ClusterSize(nodeCount, pods == null ? 2 * nodeCount : pods);
    int clientCount = chosen(clients, 16, 100);
    atLeast("--clients", clientCount, 1);
    atLeast("--api-servers", apiServers, 1);
    atLeast("--nodes", size.nodes(), clientCount);
    atLeast("--pods", size.pods(), clientCount);
    scales.forEach(scale -> atLeast("--scale", scale, 1));
    List<String> systems = options.targets(report);
    Optional<Profiler> profiler = options.profiler(systems);
    report.begin(COLUMNS);
    List<Subject> all = new ArrayList<>();
    try {
      List<Scale> opened = new ArrayList<>();
      for (int scale : scales) {
        List<Workload> workloads = workloads(report, size.times(scale), clientCount);
        opened.add(new Scale(size.times(scale).nodes(), open(report, systems, all), workloads));
      }
      for (int workload = 0; workload < opened.get(0).workloads.size(); workload++) {
        measure(report, opened, workload);
        for (Scale scale : opened) {
          Workload measured = scale.workloads.get(workload);
          String name = measured.name() + "-" + scale.nodes + "-nodes";
          profiler.ifPresent(to -> scale.comparison.profile(measured, to, name));
        }
      }
    } finally {
      all.forEach(Subject::close);
    }
  }

  /** The clusters of all systems with one number of objects. */
  private record Scale(int nodes, Comparison comparison, List<Workload> workloads) {}

  private List<Workload> workloads(Report report, ClusterSize size, int clientCount) {
    SimulatedClusters clusters = new SimulatedClusters(size, report);
    return options.select(
        List.of(
            new MixWorkload(clusters, clientCount, apiServers),
            new ListWorkload(clusters, LIST_CLIENTS, 500),
            new ListWorkload(clusters, LIST_CLIENTS, 10_000),
            new ListWorkload(clusters, LIST_CLIENTS, ObjectList.STREAM),
            new RestartWorkload(clusters, false),
            new RestartWorkload(clusters, true),
            new FloodWorkload(clusters, FLOOD_CLIENTS)));
  }

  /** Starts a cluster of each system and adds it to {@code all}, also if a later one fails. */
  private Comparison open(Report report, List<String> systems, List<Subject> all) {
    int first = all.size();
    options.open(report, systems, FLAGS, ETCD_ENVIRONMENT, all);
    List<Subject> subjects = List.copyOf(all.subList(first, all.size()));
    subjects.forEach(Subject::ownCluster);
    return new Comparison(report, subjects, CONNECTIONS, options.rounds(), isQuick());
  }

  /** Alternates between the scales, too, because the speed of a machine varies. */
  private static void measure(Report report, List<Scale> scales, int workloadIndex) {
    List<Comparison.Measurement> measurements = new ArrayList<>();
    for (Scale scale : scales) {
      Workload workload = scale.workloads.get(workloadIndex);
      scale.comparison.warmUp(workload);
      measurements.add(scale.comparison.new Measurement(workload));
    }
    while (measurements.get(0).hasNextRound()) {
      measurements.forEach(Comparison.Measurement::nextRound);
    }
    List<Row> firstScale = measurements.get(0).rows();
    firstScale.forEach(report::add);
    for (Comparison.Measurement measurement : measurements.subList(1, measurements.size())) {
      List<Row> rows = measurement.rows();
      for (int system = 0; system < rows.size(); system++) {
        Row row = rows.get(system);
        report.add(
            row.with("toFirstScale", Ratios.of(row, firstScale.get(system), "serverMicros")));
      }
    }
  }

  private static void atLeast(String option, int value, int minimum) {
    if (value < minimum) {
      throw new ExampleException(option + " must be at least " + minimum + ", not " + value);
    }
  }
}
