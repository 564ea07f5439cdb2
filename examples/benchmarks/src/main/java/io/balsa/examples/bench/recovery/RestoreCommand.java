package io.balsa.examples.bench.recovery;

import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Filler;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.examples.process.ClusterSpec;
import io.balsa.examples.process.Installation;
import io.balsa.examples.process.MemberSpec;
import io.balsa.examples.process.ProcessRef;
import io.balsa.examples.process.Programs;
import io.balsa.examples.process.SnapshotRestore;
import io.balsa.examples.process.Startup;
import io.balsa.examples.process.Trees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
          + " (default: 512m)."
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
  private static final Duration READY_DEADLINE = Duration.ofMinutes(10);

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
  private record Contender(Path restorer, Installation server) {}

  @Override
  protected void measure(Report report) {
    Installation home = Installation.find();
    Contender balsa = new Contender(home.tool(), home);
    Contender etcd =
        new Contender(
            Programs.requireOnPath("etcdutl"),
            new Installation(home.root(), Programs.requireOnPath("etcd")));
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
                restore(name.equals(Subject.ETCD) ? etcd : balsa, file, dir.resolve(name))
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
      String endpoint = MemberSpec.HOST + ":" + etcd.endpoints().get(0).getPort();
      var unused =
          Programs.run(
              Programs.requireOnPath("etcdctl"),
              List.of("--endpoints=" + endpoint, "snapshot", "save", file.toString()));
    }
  }

  private Row restore(Contender contender, Path file, Path dir) {
    ClusterSpec cluster = ClusterSpec.onFreePorts(dir, 1, FLAGS);
    MemberSpec member = cluster.members().get(0);
    long cpuBefore = Usage.exitedChildrenCpuMicros();
    long start = System.nanoTime();
    SnapshotRestore.run(
        contender.restorer(),
        file,
        cluster,
        skipsHashCheck ? new String[] {"--skip-hash-check"} : new String[0]);
    double restoreSeconds = secondsSince(start);
    long started = System.nanoTime();
    ProcessRef running = contender.server().start(cluster, member);
    try {
      Startup.awaitHealthy(Map.of(member, running), READY_DEADLINE);
      double startSeconds = secondsSince(started);
      long startCpu = Usage.of(List.of(running.pid())).map(Usage::cpuMicros).orElse(0L);
      long restoreCpu = Usage.exitedChildrenCpuMicros() - cpuBefore;
      return new Row()
          .with("restoreSeconds", restoreSeconds)
          .with("startSeconds", startSeconds)
          .with("totalSeconds", restoreSeconds + startSeconds)
          .with("cpuSeconds", (restoreCpu + startCpu) / 1e6)
          .with("diskMebibytes", Trees.bytes(member.dataDir()) / MIB);
    } finally {
      running.kill();
      running.awaitExit(READY_DEADLINE);
      Trees.delete(dir);
    }
  }

  private static double secondsSince(long start) {
    return (System.nanoTime() - start) / 1e9;
  }
}
