package io.balsa.examples.bench.recovery;

import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Filler;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench restore}: the time until a new member serves the data of an etcd snapshot. */
@Command(
    name = "restore",
    description = {
      "Restores a snapshot of etcd into a new member of etcd (etcdutl snapshot restore) and of"
          + " Balsa (balsactl snapshot restore), in turn, and starts the member. Needs etcd,"
          + " etcdctl and etcdutl on the PATH. BALSA_HEAP sets the heap of Balsa's programs"
          + " (default: as in bin/balsa)."
    },
    footerHeading = "%nFigures (medians of the trials):%n",
    footer = {
      "  FILE MB    size of the snapshot",
      "  RESTORE S  seconds to create the data directory",
      "  START S    seconds from the start of the member until it serves linearizable reads",
      "  CPU S      seconds of CPU time for both",
      "  DISK MB    size of the data directory"
    })
public final class RestoreCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.number("keys", "KEYS", 0),
          Column.number("fileMebibytes", "FILE MB", 0),
          Column.text("system", "SYSTEM", 6),
          Column.number("restoreSeconds", "RESTORE S", 1),
          Column.number("startSeconds", "START S", 1),
          Column.number("totalSeconds", "TOTAL S", 1),
          Column.number("cpuSeconds", "CPU S", 1),
          Column.number("diskMebibytes", "DISK MB", 0),
          Column.ratio("toTotal", "×TOTAL", "totalSeconds"),
          Column.ratio("toCpu", "×CPU", "cpuSeconds"));
  private static final List<String> FLAGS = List.of("--quota-backend-bytes=34359738368");
  private static final int PREFIX = 7;
  private static final double MIB = 1 << 20;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "The number of keys (default: 1000000; quick: 2000).")
  private @Nullable Integer keys;

  @Option(names = "--bytes", paramLabel = "N", description = "The size of a value (default: 2000).")
  private int valueBytes = 2_000;

  @Option(
      names = "--tries",
      paramLabel = "N",
      description = "The number of restores of each system (default: 3; quick: 1).")
  private @Nullable Integer tries;

  @Option(
      names = "--skip-hash-check",
      description = {
        "Don't compare the snapshot with its SHA-256 hash. On a CPU without instructions for"
            + " SHA-256,",
        "this hash takes a large part of the time."
      })
  private boolean skipsHashCheck;

  @Option(
      names = "--snapshot",
      paramLabel = "FILE",
      description = "Use this snapshot. If it doesn't exist, create and keep it.")
  private @Nullable Path snapshot;

  public RestoreCommand() {}

  /** The program that creates a data directory, and the server that uses it. */
  private record Contender(Path restorer, ServerProgram server) {}

  @Override
  protected void measure(Report report) {
    ServerProgram home = ServerProgram.balsa();
    Contender balsa = new Contender(home.tool(), home);
    Contender etcd = new Contender(Programs.requireOnPath("etcdutl"), ServerProgram.etcd());
    Path dir = Trees.temporary("balsa-restore-");
    atEnd(() -> Trees.delete(dir));
    Path file = snapshot == null ? dir.resolve("snapshot.db") : snapshot;
    if (Files.notExists(file)) {
      save(report, file);
    }
    Row size =
        new Row()
            .with("keys", chosen(keys, 2_000, 1_000_000))
            .with("fileMebibytes", file.toFile().length() / MIB);
    report.begin(COLUMNS);
    report.compare(
        report.alternate(
            "restore",
            chosen(tries, 1, 3),
            List.of(Subject.ETCD, Subject.BALSA),
            name ->
                restore(name.equals(Subject.ETCD) ? etcd : balsa, file)
                    .with("system", name)
                    .with(size)));
  }

  /** Fills a member of etcd and saves its snapshot. */
  private void save(Report report, Path file) {
    int count = chosen(keys, 2_000, 1_000_000);
    report.progress("etcd: putting " + count + " keys");
    try (Subject etcd = Subject.open(Subject.ETCD, 1, FLAGS)) {
      try (Connections connections = etcd.connect(6)) {
        Filler.fillDifferent(connections, PREFIX, count, valueBytes);
      }
      report.progress("etcd: saving a snapshot");
      String endpoint = etcd.ownCluster().member(0).endpoint();
      var unused =
          Programs.run(
              Programs.requireOnPath("etcdctl"),
              List.of("--endpoints=" + endpoint, "snapshot", "save", file.toString()));
    }
  }

  private Row restore(Contender contender, Path file) {
    try (Cluster cluster =
        Cluster.of(contender.server()).size(1).flags(FLAGS).patience(Subject.PATIENCE).build()) {
      ClusterMember member = cluster.member(0);
      long cpuBefore = Usage.exitedChildrenCpuMicros();
      long start = System.nanoTime();
      cluster.restore(
          contender.restorer(),
          file,
          skipsHashCheck ? new String[] {"--skip-hash-check"} : new String[0]);
      double restoreSeconds = secondsSince(start);
      long started = System.nanoTime();
      member.start();
      double startSeconds = secondsSince(started);
      long startCpu = Usage.of(List.of(member.process().pid())).map(Usage::cpuMicros).orElse(0L);
      long restoreCpu = Usage.exitedChildrenCpuMicros() - cpuBefore;
      return new Row()
          .with("restoreSeconds", restoreSeconds)
          .with("startSeconds", startSeconds)
          .with("totalSeconds", restoreSeconds + startSeconds)
          .with("cpuSeconds", (restoreCpu + startCpu) / 1e6)
          .with("diskMebibytes", Trees.bytes(member.dataDir()) / MIB);
    }
  }

  private static double secondsSince(long start) {
    return (System.nanoTime() - start) / 1e9;
  }
}
