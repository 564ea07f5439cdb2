package io.balsa.examples.bench.recovery;

import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Filler;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.TargetOptions;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench recovery}: the time until a restarted member serves requests. */
@Command(
    name = "recovery",
    description = {
      "Fills a three-member cluster, kills a follower (kill -9) and restarts it. Waits until the"
          + " follower is ready, until it returns the last key from its own data, and until it has"
          + " all keys. Measures Balsa and etcd. BALSA_HEAP sets the heap of Balsa's members"
          + " (default: 512m)."
    },
    footerHeading = "%nFigures (medians of the trials):%n",
    footer = {
      "  FILL S     seconds to put all keys, 128 per transaction",
      "  EMPTY MS   milliseconds from the start of a single empty member until it is ready",
      "  READY MS   milliseconds from the restart until the member is ready and returns the last key from its own data",
      "  COUNTED MS milliseconds from the restart until the member has counted all keys (etcd in memory, Balsa on disk)",
      "  RSS MB     resident memory after the restart; LOADED MB resident memory after the fill",
      "  DISK MB    size of the member's files"
    })
public final class RecoveryCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.number("keys", "KEYS", 0),
          Column.text("system", "SYSTEM", 6),
          Column.number("fillSeconds", "FILL S", 1),
          Column.number("emptyMillis", "EMPTY MS", 0),
          Column.number("readyMillis", "READY MS", 0),
          Column.number("countedMillis", "COUNTED MS", 0),
          Column.number("loadedMebibytes", "LOADED MB", 0),
          Column.number("residentMebibytes", "RSS MB", 0),
          Column.number("diskMebibytes", "DISK MB", 0),
          Column.ratio("toReady", "×READY", "readyMillis"),
          Column.ratio("toLoaded", "×LOADED", "loadedMebibytes"));
  private static final List<String> FLAGS = List.of("--quota-backend-bytes=34359738368");
  private static final int PREFIX = 7;
  private static final double MIB = 1 << 20;

  @Mixin private TargetOptions targets = new TargetOptions();

  @Option(
      names = "--keys",
      paramLabel = "N",
      split = ",",
      description = "Comma-separated numbers of keys (default: 1000000; quick: 20000).")
  private @Nullable List<Integer> keys;

  @Option(names = "--bytes", paramLabel = "N", description = "The size of a value (default: 64).")
  private int valueBytes = 64;

  @Option(
      names = "--tries",
      paramLabel = "N",
      description = "The number of restarts (default: 3; quick: 1).")
  private @Nullable Integer tries;

  public RecoveryCommand() {}

  @Override
  protected void measure(Report report) {
    List<String> systems = targets.chosenWithoutTls(report);
    report.begin(COLUMNS);
    for (int count : chosen(keys, List.of(20_000), List.of(1_000_000))) {
      report.compare(systems.stream().map(target -> measure(report, target, count)).toList());
    }
  }

  private Row measure(Report report, String target, int count) {
    report.progress(target + ": starting a single member");
    double emptyMillis;
    long emptyStart = System.nanoTime();
    try (Subject single = Subject.open(target, 1, FLAGS)) {
      emptyMillis = millisSince(emptyStart);
      report.progress(single.name() + " was ready after " + (long) emptyMillis + " ms");
    }
    try (Subject subject = Subject.open(target, FLAGS)) {
      Cluster cluster = subject.ownCluster();
      report.progress(target + ": putting " + count + " keys");
      long fillStart = System.nanoTime();
      try (Connections connections = subject.connect(6)) {
        Filler.fill(connections, PREFIX, count, valueBytes);
      }
      double fillSeconds = millisSince(fillStart) / 1e3;
      int leader = cluster.awaitLeader().number();
      int victim = (leader + 1) % subject.endpoints().size();
      ClusterMember member = cluster.members().get(victim);
      double loaded = resident(member);
      List<Row> restarts = new ArrayList<>();
      int restartCount = chosen(tries, 1, 3);
      for (int i = 1; i <= restartCount; i++) {
        report.progress(target + ": restart " + i + " of " + restartCount);
        restarts.add(restart(cluster, member, subject.endpoints().get(victim), count));
      }
      return new Row()
          .with("keys", count)
          .with("system", target)
          .with("fillSeconds", fillSeconds)
          .with("emptyMillis", emptyMillis)
          .with("loadedMebibytes", loaded)
          .with("diskMebibytes", Trees.bytes(member.dataDir()) / MIB)
          .with(Row.medians(restarts));
    }
  }

  private static Row restart(
      Cluster cluster, ClusterMember member, InetSocketAddress endpoint, int count) {
    member.kill();
    long start = System.nanoTime();
    member.start();
    double readyMillis;
    double countedMillis;
    try (Connections connections = Connections.open(List.of(endpoint), 1, false)) {
      cluster.await(() -> Filler.hasLast(connections, PREFIX, count));
      readyMillis = millisSince(start);
      cluster.await(() -> Filler.isFilled(connections, PREFIX, count));
      countedMillis = millisSince(start);
    }
    return new Row()
        .with("readyMillis", readyMillis)
        .with("countedMillis", countedMillis)
        .with("residentMebibytes", resident(member));
  }

  private static double resident(ClusterMember member) {
    return Usage.of(List.of(member.process().pid()))
        .map(usage -> usage.residentBytes() / MIB)
        .orElse(Double.NaN);
  }

  private static double millisSince(long start) {
    return (System.nanoTime() - start) / 1e6;
  }
}
