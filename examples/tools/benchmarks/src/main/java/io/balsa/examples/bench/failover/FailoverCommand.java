package io.balsa.examples.bench.failover;

import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.TargetOptions;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench failover}: the write outage after the loss of a leader. */
@Command(
    name = "failover",
    description = {
      "Stops the leader of a new three-member cluster with SIGKILL, SIGSTOP or SIGTERM. Meanwhile, a put starts every 4 ms, round-robin at the members, even if earlier puts hang. Alternates between Balsa and etcd. Both use heartbeats of 100 ms and an election timeout of 1 s."
    },
    footerHeading = "%nFigures:%n",
    footer = {
      "  MEDIAN, MAX  the longest time in ms without an acknowledged put after the fault, per"
          + " trial",
      "  FAILED       failed puts per trial (mean) that started before the fault or went to a"
          + " healthy member",
      "  ×            Balsa's median divided by etcd's"
    })
public final class FailoverCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("fault", "FAULT", 6),
          Column.text("system", "SYSTEM", 6),
          Column.number("tries", "TRIES", 0),
          Column.number("medianMillis", "MEDIAN", 0),
          Column.number("maxMillis", "MAX", 0),
          Column.number("failed", "FAILED", 1),
          Column.ratio("ratio", "×", "medianMillis"));
  private static final List<String> FLAGS =
      List.of("--heartbeat-interval=100", "--election-timeout=1000");
  private static final Duration AFTER = Duration.ofMillis(500);
  private static final Duration RECOVERY_DEADLINE = Duration.ofSeconds(60);
  private static final Duration PERIOD = Duration.ofMillis(4);

  /** The number of writers. It suffices to keep the rate of puts while each put hangs until etcd's request timeout of 7 s. */
  private static final int WRITERS = 600 * Subject.MEMBERS;

  private static final String VALUE = "\0".repeat(256);

  @Mixin private TargetOptions targets = new TargetOptions();

  @Option(
      names = "--tries",
      paramLabel = "N",
      description = "Trials per fault (default: 20; quick: 2).")
  private @Nullable Integer tries;

  @Option(
      names = "--faults",
      paramLabel = "NAME",
      split = ",",
      description = "The faults: ${COMPLETION-CANDIDATES} (default: all).")
  private List<Fault> faults = List.of(Fault.values());

  @Option(
      names = "--warm-up",
      paramLabel = "S",
      description = "Seconds of writes before the fault (default: ${DEFAULT-VALUE}).")
  private int warmUp = 1;

  public FailoverCommand() {}

  @Override
  protected void measure(Report report) {
    atLeast("--warm-up", warmUp, 1);
    List<String> systems = targets.chosen(report);
    if (!isQuick()) {
      report.progress("warming up the load generator");
      systems.forEach(system -> strike(Fault.STOP, system));
    }
    report.begin(COLUMNS);
    for (Fault fault : faults) {
      measure(report, fault, systems);
    }
  }

  private void measure(Report report, Fault fault, List<String> systems) {
    Map<String, List<Outage>> outages = new LinkedHashMap<>();
    int count = chosen(tries, 2, 20);
    for (int i = 1; i <= count; i++) {
      for (String system : systems) {
        report.progress(fault + " " + i + " of " + count + ": " + system);
        outages.computeIfAbsent(system, name -> new ArrayList<>()).add(strike(fault, system));
      }
    }
    List<Row> rows = new ArrayList<>();
    outages.forEach((name, all) -> rows.add(row(fault, name, all)));
    report.compare(rows);
  }

  private static Row row(Fault fault, String name, List<Outage> outages) {
    List<Double> millis = outages.stream().map(outage -> outage.silenceNanos() / 1e6).toList();
    return new Row()
        .with("fault", fault.name().toLowerCase(Locale.ROOT))
        .with("system", name)
        .with("tries", outages.size())
        .with(
            Row.medians(millis.stream().map(each -> new Row().with("medianMillis", each)).toList()))
        .with("maxMillis", millis.stream().mapToDouble(m -> m).max().orElse(Double.NaN))
        .with("failed", outages.stream().mapToLong(Outage::failed).average().orElse(0));
  }

  private Outage strike(Fault fault, String system) {
    try (Subject subject = Subject.open(system, Subject.MEMBERS, FLAGS)) {
      return strike(fault, subject.cluster());
    }
  }

  private Outage strike(Fault fault, Cluster cluster) {
    WriteLoad.Write put =
        (writer, number) ->
            Await.done(
                cluster.member(Outage.member(writer)).client().put("writer-" + writer, VALUE));
    try (WriteLoad load = WriteLoad.openLoop(WRITERS, PERIOD, put)) {
      ClusterMember leader = cluster.awaitLeader();
      cluster.runFor(Duration.ofSeconds(warmUp));
      long from = System.nanoTime();
      fault.inject(leader.process());
      if (fault.endsProcess()) {
        cluster.await(() -> !leader.isRunning());
      }
      // Wait for a put that starts after the fault. Only such a put proves that the other members
      // accept writes.
      load.awaitAcknowledged(System.nanoTime(), RECOVERY_DEADLINE);
      cluster.runFor(AFTER);
      long to = System.nanoTime();
      leader.process().resume();
      load.stop(); // Waits for the puts that still hang, so that they count as failures.
      return Outage.of(load.attempts(), leader.number(), from, to);
    }
  }
}
