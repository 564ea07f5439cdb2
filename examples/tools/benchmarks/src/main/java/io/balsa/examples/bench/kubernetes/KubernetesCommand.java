package io.balsa.examples.bench.kubernetes;

import io.balsa.examples.bench.kv.ComparisonCommand;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Workload;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench kubernetes}: the store of a Kubernetes cluster, compared with etcd. */
@Command(
    name = "kubernetes",
    description = {
      "Makes the calls of Kubernetes 1.38 to three members on this machine. Alternates"
          + " between Balsa and etcd if etcd is installed. Needs no programs of Kubernetes. The"
          + " objects have typical sizes and can't be compressed. etcd runs with GOGC=400,"
          + " unless this variable is set."
    },
    footerHeading = "%nFigures (medians of the rounds):%n",
    footer = {
      "  OPS/S      calls per second (list-…: complete lists; api-server-start: starts)",
      "  P50, P99   milliseconds per call, list or start",
      "  EV P50, EV P99 milliseconds from a write until all API servers have its event",
      "  DISK MB    size of the members' files",
      "  LISTS/S    complete lists per second that the ten clients received beside the renewals",
      "  QUIET P99  p99 of the renewals without lists; ×QUIET p99 with lists, divided by this"
          + " figure",
      "  ×SCALE     CPU/OP divided by that of the same system at the first --scale",
      ComparisonCommand.COSTS,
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
public final class KubernetesCommand extends ComparisonCommand {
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
          Column.ratio("toPerSecond", "×OPS", "perSecond"),
          Column.ratio("toServerMicros", "×CPU", "serverMicros"),
          Column.ratio("toP50Millis", "×P50", "p50Millis"),
          Column.ratio("toP99Millis", "×P99", "p99Millis"),
          Column.number("toFirstScale", "×SCALE", 2),
          Column.number("listsPerSecond", "LISTS/S", 1),
          Column.number("quietP99Millis", "QUIET P99", 2),
          Column.number("toQuiet", "×QUIET", 2));
  private static final long QUOTA_BYTES = 32L << 30;

  /** With fewer garbage collections, etcd needs more memory, but up to 25 % less CPU time for these workloads. */
  private static final Map<String, String> ETCD_ENVIRONMENT =
      Map.of("GOGC", System.getenv().getOrDefault("GOGC", "400"));

  private static final int FLOOD_CLIENTS = 10;
  private static final int LIST_CLIENTS = 4;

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
    Map<String, List<Case>> byWorkload = new LinkedHashMap<>();
    for (int scale : scales) {
      List<Workload> workloads = workloads(report, size.times(scale), clientCount);
      for (Subject subject : open(report, QUOTA_BYTES, ETCD_ENVIRONMENT)) {
        for (Workload workload : workloads) {
          byWorkload
              .computeIfAbsent(workload.name(), name -> new ArrayList<>())
              .add(new Case(subject, workload, size.times(scale).nodes() + "-nodes"));
        }
      }
    }
    report.begin(COLUMNS);
    byWorkload.values().forEach(cases -> compare(report, cases));
  }

  private List<Workload> workloads(Report report, ClusterSize size, int clientCount) {
    SimulatedClusters clusters = new SimulatedClusters(size, report);
    return select(
        List.of(
            new MixWorkload(clusters, clientCount, apiServers),
            new ListWorkload(clusters, LIST_CLIENTS, 500),
            new ListWorkload(clusters, LIST_CLIENTS, 10_000),
            new ListWorkload(clusters, LIST_CLIENTS, ObjectList.STREAM),
            new RestartWorkload(clusters, false),
            new RestartWorkload(clusters, true),
            new FloodWorkload(clusters, FLOOD_CLIENTS)));
  }

  /** Alternates between the scales, too. The cases are ordered by scale, and then by system. */
  private void compare(Report report, List<Case> cases) {
    warmUp(report, cases);
    List<Row> rows = measureCases(report, cases);
    int systems = rows.size() / scales.size();
    for (int i = systems; i < rows.size(); i++) {
      rows.get(i).with("toFirstScale", rows.get(i).ratio(rows.get(i % systems), "serverMicros"));
    }
    for (int first = 0; first < rows.size(); first += systems) {
      report.compare(rows.subList(first, first + systems));
    }
  }
}
