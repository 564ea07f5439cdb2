package io.balsa.examples.bench.raft;

import io.balsa.examples.bench.raft.trial.Plan;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.bench.report.Row;
import io.balsa.examples.bench.report.ScratchOption;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench raft}: the library as an application uses it, beside Ratis and ZooKeeper. */
@Command(
    name = "raft",
    description = {
      "Runs three servers of each system, and its own clients, in one JVM over loopback TCP."
          + " The clients put values into a replicated map, and each log is flushed before an"
          + " acknowledgement. Balsa runs RaftServer and RaftClient, Ratis runs on gRPC, and"
          + " ZooKeeper is called through Curator. Then one client changes a key 50 times a second,"
          + " and subscribers, ten to a client, wait for its events."
    },
    footerHeading = "%nFigures (medians of the rounds):%n",
    footer = {
      "  PER SECOND  completed commands",
      "  P50, P99    milliseconds from a client's call until its result, or until a subscriber's event",
      "  CPU/OP      CPU microseconds of the servers and clients together, per command or received event",
      "  FLUSHES/S   of all three servers, counted with JVM events (FileChannel.force)",
      "  HEAP MB     of the whole JVM, after a full collection",
      "  ERR         commands that failed",
      "  ×           commands per second of Balsa divided by those of this line",
      "  ×CPU, ×P50  the same ratio for CPU/OP and P50"
    })
public final class RaftCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("system", "SYSTEM", 17),
          Column.text("case", "CASE", 30),
          Column.number("payloadBytes", "BYTES", 0),
          Column.number("perSecond", "PER SECOND", 0),
          Column.number("p50Millis", "P50", 2),
          Column.number("p99Millis", "P99", 2),
          Column.number("cpuMicros", "CPU/OP", 1),
          Column.number("flushesPerSecond", "FLUSHES/S", 0),
          Column.number("heapMebibytes", "HEAP MB", 0),
          Column.number("errors", "ERR", 0),
          Column.number("oursPerSecond", "×", 2),
          Column.number("oursCpuMicros", "×CPU", 2),
          Column.number("oursP50Millis", "×P50", 2));

  @Mixin private RoundOptions rounds = new RoundOptions();

  @Mixin private ScratchOption scratch = new ScratchOption();

  @Option(
      names = "--systems",
      paramLabel = "NAME",
      split = ",",
      description = "balsa, balsa-no-digests, balsa-objects, ratis, zookeeper (default: all).")
  private List<String> systems = List.of();

  @Option(
      names = "--bytes",
      paramLabel = "N",
      split = ",",
      description = "Payload sizes in bytes (default: 256).")
  private List<Integer> payloads = List.of(256);

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      split = ",",
      description = "Commands in flight, of all clients together (default: 1,256).")
  private List<Integer> inFlight = List.of(1, 256);

  @Option(
      names = "--clients",
      paramLabel = "N",
      split = ",",
      description = "Clients that send the commands (default: 1,16).")
  private List<Integer> clients = List.of(1, 16);

  @Option(
      names = "--subscribers",
      paramLabel = "N",
      description = "Subscribers; 0 measures no events (default: 1000).")
  private int subscribers = 1_000;

  public RaftCommand() {}

  @Override
  protected void measure(Report report) {
    if (subscribers < 0
        || Stream.of(payloads, inFlight, clients).flatMap(List::stream).anyMatch(n -> n < 1)) {
      throw new HarnessException(
          "--bytes, --in-flight and --clients must be positive, and --subscribers at least 0");
    }
    // The enum starts with Balsa, because the other results are compared with its results.
    List<Contender> contenders =
        systems.isEmpty()
            ? List.of(Contender.values())
            : systems.stream().map(Contender::of).distinct().sorted().toList();
    Path dist = Trees.repository().resolve("examples/tools/benchmarks/target/dist");
    Path root = scratch.directory("bench-raft");
    Map<String, Row> balsa = new LinkedHashMap<>();
    atEnd(() -> Trees.delete(root));
    report.begin(COLUMNS);
    for (Contender contender : contenders) {
      Trial trial = new Trial(contender, dist, root);
      List<Row> rows = trial.run(report, plan(contender));
      Map<String, List<Row>> cases = new LinkedHashMap<>();
      rows.forEach(row -> cases.computeIfAbsent(title(row), t -> new ArrayList<>()).add(row));
      cases.forEach(
          (title, measured) -> {
            Row row = new Row().with("system", contender.title(dist)).with(Row.medians(measured));
            report.add(withRatios(row, balsa.getOrDefault(title, new Row())));
            if (contender == Contender.BALSA) {
              balsa.put(title, row);
            }
          });
    }
  }

  private Plan plan(Contender contender) {
    return new Plan(
        payloads,
        inFlight,
        clients,
        contender.hasEvents() ? subscribers : 0,
        rounds.warmUp(isQuick()).toMillis(),
        rounds.measured(isQuick()).toMillis(),
        rounds.count(isQuick()));
  }

  private static String title(Row row) {
    return row.figure("payloadBytes").orElse(0) + " " + row.text("case");
  }

  private static Row withRatios(Row row, Row ours) {
    return row.with("oursPerSecond", ours.ratio(row, "perSecond"))
        .with("oursCpuMicros", ours.ratio(row, "cpuMicros"))
        .with("oursP50Millis", ours.ratio(row, "p50Millis"));
  }
}
