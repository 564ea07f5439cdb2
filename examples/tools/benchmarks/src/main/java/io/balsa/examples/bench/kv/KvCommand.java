package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
      Meter.COSTS,
      "Workloads: range (linearizable), range-serializable, put, mixed-90-10 (nine linearizable"
          + " ranges per put),",
      "txn-compare-put, delete, lease-grant, watch (CLIENTS watchers of",
      "one prefix; the writer waits for all of them after each put), range-10k and range-100k"
          + " (number of keys per range),",
      "page-500 (500 of 100,000 keys)."
    })
public final class KvCommand extends BenchCommand {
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
  private static final int CONNECTIONS_MAX = 30;
  private static final long QUOTA_BYTES = 8L << 30;

  @Mixin private TargetOptions targets = new TargetOptions();

  @Mixin private RoundOptions rounds = new RoundOptions();

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description = "Comma-separated workloads to run.")
  private List<String> only = List.of();

  @Option(
      names = "--server-flag",
      paramLabel = "FLAG",
      description = "A flag for every member of both systems; may be repeated.")
  private List<String> serverFlags = new ArrayList<>();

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
    List<Workload> workloads = withChosenClients(selected());
    List<Subject> subjects = open(report);
    report.begin(COLUMNS);
    Span warmUp = new Span(Duration.ZERO, rounds.warmUp(isQuick()));
    Span span = new Span(rounds.measured(isQuick()).dividedBy(4), rounds.measured(isQuick()));
    Set<String> warm = new HashSet<>();
    for (Workload workload : workloads) {
      String name = workload.name();
      if (warm.add(name) && !warmUp.measured().isZero()) {
        var _ =
            report.alternate(
                "warming up " + name, 1, subjects, each -> run(each, busiest(name), warmUp));
      }
      report.compare(
          report.alternate(
              name + ", " + workload.clients() + " clients",
              rounds.count(isQuick()),
              subjects,
              each -> run(each, workload, span)));
    }
  }

  /** Starts a cluster of each system, which runs until the end of the benchmark. */
  private List<Subject> open(Report report) {
    List<String> flags = new ArrayList<>(List.of("--quota-backend-bytes=" + QUOTA_BYTES));
    flags.addAll(serverFlags);
    List<Subject> subjects = new ArrayList<>();
    for (String system : targets.chosen(report)) {
      report.progress("starting " + system);
      Subject subject = Subject.open(system, Subject.MEMBERS, flags);
      atEnd(subject::close);
      subjects.add(subject);
    }
    return subjects;
  }

  private Row run(Subject subject, Workload workload, Span span) {
    int count = Math.min(CONNECTIONS_MAX, Math.max(subject.size(), workload.clients()));
    try (Connections connections = subject.connect(count)) {
      return new Row()
          .with("workload", workload.name())
          .with("clients", workload.clients())
          .with("valueBytes", workload.valueBytes())
          .with("system", subject.name())
          .with(workload.run(subject, connections, span));
    }
  }

  private List<Workload> selected() {
    List<Workload> selected =
        Catalogue.all().stream()
            .filter(each -> only.isEmpty() || only.contains(each.name()))
            .toList();
    if (selected.isEmpty()) {
      throw new HarnessException("unknown workload; see bench kv --help");
    }
    return selected;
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
