package io.balsa.examples.bench.raft;

import io.balsa.examples.bench.raft.trial.Load;
import io.balsa.examples.bench.raft.trial.Step;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.bench.report.Row;
import io.balsa.examples.bench.report.ScratchOption;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
          + " and subscribers, ten to a client, wait for its events. All systems warm up first, and then"
          + " take turns in each round. The cost of digests is a case of its own, with 16 times"
          + " as many rounds of a quarter of the time."
    },
    footerHeading = "%nFigures (medians of the rounds):%n",
    footer = {
      "  PER SECOND  completed commands",
      "  P50, P99    milliseconds from a client's call until its result, or until a subscriber's event",
      "  CPU/OP      CPU microseconds of the servers and clients together, per command or received event",
      "  FLUSHES/S   of all three servers, counted with JVM events (FileChannel.force)",
      "  HEAP MB     of the whole JVM, after a full collection; balsa and balsa-no-digests share one",
      "  ERR         commands that failed",
      "  ×           commands per second of Balsa divided by those of this line, round by round",
      "  LOW, HIGH   the 95 %% confidence interval of ×; needs six rounds",
      "  ×CPU, ×P50  the same ratio for CPU/OP and P50"
    })
public final class RaftCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("system", "SYSTEM", 17),
          Column.text("case", "CASE", 41),
          Column.number("payloadBytes", "BYTES", 0),
          Column.number("perSecond", "PER SECOND", 0),
          Column.number("p50Millis", "P50", 2),
          Column.number("p99Millis", "P99", 2),
          Column.number("cpuMicros", "CPU/OP", 1),
          Column.number("flushesPerSecond", "FLUSHES/S", 0),
          Column.number("heapMebibytes", "HEAP MB", 0),
          Column.number("errors", "ERR", 0),
          Column.number("oursPerSecond", "×", 2),
          Column.number("oursPerSecondLow", "LOW", 2),
          Column.number("oursPerSecondHigh", "HIGH", 2),
          Column.number("oursCpuMicros", "×CPU", 2),
          Column.number("oursP50Millis", "×P50", 2));

  /**
   * Multiplies the number of rounds when measuring the cost of digests. A difference of a few percent shows only in many pairs of
   * rounds that are close in time.
   */
  private static final int DIGEST_ROUNDS_FACTOR = 16;

  /** The warm-up has two passes, so that it contains an idle pause like the measured rounds. A pause makes a system run other code. */
  private static final int WARM_UP_PASSES = 2;

  private final Map<Contender, Trial> trials = new EnumMap<>(Contender.class);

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
    // Sort the systems so that Balsa comes first, because the other results are compared with its
    // results.
    List<Contender> contenders =
        systems.isEmpty()
            ? List.of(Contender.values())
            : systems.stream().map(Contender::of).distinct().sorted().toList();
    start(report, contenders);
    report.begin(COLUMNS);
    List<Contender> compared =
        contenders.stream().filter(each -> each != Contender.BALSA_NO_DIGESTS).toList();
    List<Load> commands = commandLoads();
    warmUp(report, compared, commands, rounds.warmUp(isQuick()));
    commands.forEach(load -> compare(report, compared, load));
    if (contenders.contains(Contender.BALSA_NO_DIGESTS)) {
      compareDigests(
          report, contenders.stream().filter(each -> each.host() == Contender.BALSA).toList());
    }
    if (subscribers > 0) {
      List<Contender> publishers = compared.stream().filter(Contender::hasEvents).toList();
      Load events = Load.events(payloads.get(0), subscribers);
      warmUp(report, publishers, List.of(events), rounds.warmUp(isQuick()).dividedBy(2));
      compare(report, publishers, events);
    }
  }

  private static Path dist() {
    return Trees.repository().resolve("examples/tools/benchmarks/target/dist");
  }

  private void start(Report report, List<Contender> contenders) {
    Path root = scratch.directory("bench-raft");
    atEnd(() -> Trees.delete(root));
    for (Contender host : contenders.stream().map(Contender::host).distinct().toList()) {
      report.progress("starting " + host.title(dist()));
      Trial trial =
          new Trial(contenders.stream().filter(each -> each.host() == host).toList(), dist(), root);
      atEnd(trial::close);
      trials.put(host, trial);
      var _ = trial.receive();
    }
  }

  private Trial trialOf(Contender system) {
    return Objects.requireNonNull(trials.get(system.host()));
  }

  private List<Load> commandLoads() {
    List<Load> loads = new ArrayList<>();
    for (int payload : payloads) {
      for (int commands : inFlight) {
        clients.forEach(count -> loads.add(Load.commands(payload, commands, count)));
      }
    }
    return loads.stream().distinct().toList();
  }

  /** Warms up each system for the given time, which is divided equally among the loads. */
  private void warmUp(Report report, List<Contender> contenders, List<Load> loads, Duration time) {
    Duration share = time.dividedBy((long) WARM_UP_PASSES * loads.size());
    var _ =
        report.alternateRounds(
            "warming up",
            WARM_UP_PASSES,
            contenders,
            each -> loads.stream().map(load -> run(Step.Kind.WARM_UP, each, load, share)).toList());
    contenders.forEach(each -> trialOf(each).awaitIdle());
  }

  private void compare(Report report, List<Contender> contenders, Load load) {
    report
        .alternateRounds(
            load.title(),
            rounds.count(isQuick()),
            contenders,
            each -> {
              Row row = run(Step.Kind.ROUND, each, load, rounds.measured(isQuick()));
              trialOf(each).awaitIdle();
              return List.of(row);
            })
        .forEach(results -> addRows(report, load.title(), load, results));
  }

  /** Compares Balsa with and without digests. Uses the load with the largest batches, where their share of the cost is highest. */
  private void compareDigests(Report report, List<Contender> pair) {
    Load load = Load.commands(payloads.get(0), Collections.max(inFlight), Collections.min(clients));
    String title = load.title() + ", short rounds";
    Duration time = rounds.measured(isQuick()).dividedBy(4);
    warmUp(report, pair, List.of(load), rounds.warmUp(isQuick()).dividedBy(8));
    report
        .alternateRounds(
            title,
            DIGEST_ROUNDS_FACTOR * rounds.count(isQuick()),
            pair,
            each -> List.of(run(Step.Kind.ROUND, each, load, time)))
        .forEach(results -> addRows(report, title, load, results));
  }

  private Row run(Step.Kind kind, Contender system, Load load, Duration time) {
    trialOf(system).send(new Step(kind, system.option(), load, time.toMillis()));
    return trialOf(system).receive();
  }

  private void addRows(Report report, String title, Load load, Map<Contender, List<Row>> results) {
    results
        .keySet()
        .forEach(each -> trialOf(each).send(new Step(Step.Kind.SUMMARY, each.option(), load, 0)));
    List<Row> balsa = results.getOrDefault(Contender.BALSA, List.of());
    results.forEach((system, measured) -> {
      measured.stream()
          .map(round -> round.text("firstError"))
          .filter(error -> !error.isEmpty())
          .findFirst()
          .ifPresent(error -> report.say(system.option() + " failed; first error: " + error));
      report.add(
          new Row()
              .with("system", system.title(dist()))
              .with("case", title)
              .with("payloadBytes", load.payloadBytes())
              .with(Row.medians(measured))
              .with(trialOf(system).receive())
              .with(system == Contender.BALSA ? new Row() : Ratios.of(balsa, measured)));
    });
  }
}
