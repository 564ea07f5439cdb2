package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench kv}: throughput, latency and cost of the store, compared with etcd. */
@Command(
    name = "kv",
    description = {
      "Runs etcd's workloads against three members on this machine. Alternates between Balsa and"
          + " etcd in every case if etcd is installed. Each client has one call in flight. Clients"
          + " share connections, which are spread over all members. If there is only one client, it"
          + " uses all connections in turn. Keys have 8 bytes. Both systems use their defaults,"
          + " except for a quota of 8 GiB, and flush before acknowledgements."
    },
    footerHeading = "%nFigures (medians of the rounds):%n",
    footer = {
      "  OPS/S      responses per second (watch: events delivered to watchers)",
      "  P50 … P99.9 milliseconds from request to response (watch: from a put to the delivery of"
          + " its event)",
      ComparisonCommand.COSTS,
      "Workloads: range (linearizable), range-serializable, put, mixed-90-10 (nine linearizable"
          + " ranges per put),",
      "txn-compare-put, delete, lease-grant, watch (CLIENTS watchers of",
      "one prefix; the writer waits for all of them after each put), range-10k and range-100k"
          + " (number of keys per range),",
      "page-500 (500 of 100,000 keys)."
    })
public final class KvCommand extends ComparisonCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("workload", "WORKLOAD", 18),
          Column.number("clients", "CLIENTS", 0),
          Column.number("valueBytes", "BYTES", 0),
          Column.text("system", "SYSTEM", 9),
          Column.number("perSecond", "OPS/S", 0),
          Column.number("p50Millis", "P50", 2),
          Column.number("p99Millis", "P99", 2),
          Column.number("p999Millis", "P99.9", 2),
          Column.number("serverMicros", "CPU/OP", 1),
          Column.number("generatorMicros", "GEN/OP", 1),
          Column.number("residentMebibytes", "RSS MB", 0),
          Column.number("errors", "ERR", 0),
          Column.ratio("toPerSecond", "×OPS", "perSecond"),
          Column.ratio("toServerMicros", "×CPU", "serverMicros"),
          Column.ratio("toP50Millis", "×P50", "p50Millis"),
          Column.ratio("toP99Millis", "×P99", "p99Millis"));
  private static final List<Integer> QUICK_CLIENTS = List.of(1, 64, 100);
  private static final int WARM_UP_CLIENTS_MAX = 256;
  private static final long QUOTA_BYTES = 8L << 30;

  @Option(
      names = "--clients",
      paramLabel = "N",
      split = ",",
      description =
          "Run only the cases with these numbers of clients or watchers (default: all; quick:"
              + " 1,64,100).")
  private @Nullable List<Integer> clients;

  public KvCommand() {}

  @Override
  protected void measure(Report report) {
    List<Workload> workloads = withChosenClients(select(Catalogue.all()));
    List<Subject> subjects = open(report, QUOTA_BYTES, Map.of());
    report.begin(COLUMNS);
    Set<String> warm = new HashSet<>();
    for (Workload workload : workloads) {
      if (warm.add(workload.name())) {
        warmUp(report, cases(subjects, busiest(workload.name())));
      }
      report.compare(measureCases(report, cases(subjects, workload)));
    }
  }

  private static List<Case> cases(List<Subject> subjects, Workload workload) {
    String size = workload.clients() + "-clients-" + workload.valueBytes() + "-bytes";
    return subjects.stream().map(subject -> new Case(subject, workload, size)).toList();
  }

  private List<Workload> withChosenClients(List<Workload> workloads) {
    List<Integer> counts = chosen(clients, QUICK_CLIENTS, List.of());
    List<Workload> chosen =
        workloads.stream()
            .filter(workload -> counts.isEmpty() || counts.contains(workload.clients()))
            .toList();
    if (chosen.isEmpty()) {
      throw new HarnessException("no workload has " + counts + " clients");
    }
    return chosen;
  }

  /** Returns the workload of this name with the maximum number of clients, to warm up the measured code. */
  private static Workload busiest(String name) {
    return Catalogue.all().stream()
        .filter(w -> w.name().equals(name) && w.clients() <= WARM_UP_CLIENTS_MAX)
        .max(Comparator.comparingInt(Workload::clients))
        .orElseThrow();
  }
}
