package io.balsa.examples.bench.raft;

import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.bench.report.Row;
import io.balsa.examples.bench.report.ScratchOption;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench raft}: the Raft libraries without a key-value store. */
@Command(
    name = "raft",
    description = {
      "Runs three nodes of each Raft library in one JVM over loopback TCP, with a trivial state"
          + " machine and a log that is flushed before each acknowledgement. A fixed number of"
          + " proposals is in flight at the leader. Each library runs in its own JVM with the same"
          + " options and its own dependencies. All settings have their defaults, except the limits"
          + " of proposals in flight, the election timeout (one second for all) and snapshots, which are off."
    },
    footerHeading = "%nFigures (medians of the rounds):%n",
    footer = {
      "  PER SECOND  proposals applied at the leader per second",
      "  P50 … P99.9 milliseconds from a proposal until it is applied at the leader",
      "  CPU/PROP    CPU microseconds of the whole JVM, all three nodes and the proposers, per proposal",
      "  FLUSHES/S   log flushes of all three nodes, counted with JVM events (FileChannel.force), RocksDB's statistics",
      "              (SOFAJRaft) or Balsa's own counter",
      "  HEAP MB     of the whole JVM, after a full collection",
      "  ERR         proposals that failed",
      "  ×           proposals per second of Balsa (file log) divided by those of this line",
      "  ×CPU, ×P50  the same ratio for CPU/PROP and P50"
    })
public final class RaftCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("system", "SYSTEM", 16),
          Column.number("payloadBytes", "BYTES", 0),
          Column.number("inFlight", "IN FLIGHT", 0),
          Column.number("perSecond", "PER SECOND", 0),
          Column.number("p50Millis", "P50", 2),
          Column.number("p99Millis", "P99", 2),
          Column.number("p999Millis", "P99.9", 2),
          Column.number("cpuMicros", "CPU/PROP", 1),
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
      description = "balsa-file, balsa-rocksdb, sofajraft, ratis (default: all).")
  private List<String> systems = List.of();

  @Option(
      names = "--bytes",
      paramLabel = "N",
      split = ",",
      description = "Payload sizes in bytes (default: 16,256,1024; quick: 16).")
  private @Nullable List<Integer> payloads;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      split = ",",
      description = "Proposals in flight (default: 1,64,1024,8192; quick: 1,1024).")
  private @Nullable List<Integer> inFlight;

  public RaftCommand() {}

  @Override
  protected void measure(Report report) {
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
      List<Row> rows = trial.run(report, plan());
      Map<String, List<Row>> cases = new LinkedHashMap<>();
      rows.forEach(row -> cases.computeIfAbsent(title(row), t -> new ArrayList<>()).add(row));
      cases.forEach(
          (title, measured) -> {
            Row row = new Row().with("system", contender.title(dist)).with(Row.medians(measured));
            report.add(withRatios(row, balsa.getOrDefault(title, new Row())));
            if (contender == Contender.BALSA_FILE) {
              balsa.put(title, row);
            }
          });
    }
  }

  private Trial.Plan plan() {
    return new Trial.Plan(
        chosen(payloads, List.of(16), List.of(16, 256, 1024)),
        chosen(inFlight, List.of(1, 1024), List.of(1, 64, 1024, 8192)),
        rounds.warmUp(isQuick()).toMillis(),
        rounds.measured(isQuick()).toMillis(),
        rounds.count(isQuick()));
  }

  private static String title(Row row) {
    return row.figure("payloadBytes").orElse(0) + " " + row.figure("inFlight").orElse(0);
  }

  private static Row withRatios(Row row, Row ours) {
    return row.with("oursPerSecond", ours.ratio(row, "perSecond"))
        .with("oursCpuMicros", ours.ratio(row, "cpuMicros"))
        .with("oursP50Millis", ours.ratio(row, "p50Millis"));
  }
}
