package io.balsa.examples.bench.backup;

import io.balsa.examples.bench.kv.PeakLoad;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench backup}: measures the cost of the continuous backup, and how many writes it misses if a whole cluster is lost. */
@Command(
    name = "backup",
    description = {
      "Kills all members under 1,000 puts a second, deletes their disks, and restores them from the"
          + " archive. Then compares clusters with and without an archive. Fails if HashKV differs."
          + " Without --quick, also fails if a figure misses its target."
    },
    footerHeading = "%nFigures:%n",
    footer = {
      "  PUTS/S     acknowledged puts, after a warm-up of 30 s before a disaster (target: at least 750)",
      "  LOST S     age of the oldest acknowledged put that the restore lacks (target: at most 2)",
      "  RESTORE S  seconds to restore the members in turn, and to start them",
      "  CPU µS     CPU time of all members per put; ×CPU is the ratio (target: at most 1.1)",
      "  REPLAY S   seconds of balsactl backup verify, which replays all puts",
      "  ×SPEED     duration of the load, divided by REPLAY S (target: at least 10)"
    })
public final class BackupCommand extends BenchCommand {
  private static final List<String> DISASTERS = List.of("crash", "leader-kills", "outage");
  private static final List<String> LOADS = List.of("steady", "peak");
  private static final Duration WARM_UP = Duration.ofSeconds(30);
  private static final Column CASE = Column.text("case", "CASE", 12);
  private static final Column RATE = Column.number("perSecond", "PUTS/S", 0);
  private static final List<Column> DISASTER_COLUMNS =
      List.of(
          CASE,
          RATE,
          Column.number("revision", "REVISION", 0),
          Column.number("lostPuts", "LOST PUTS", 0),
          Column.number("lostSeconds", "LOST S", 2),
          Column.number("restoreSeconds", "RESTORE S", 1));
  private static final List<Column> COST_COLUMNS =
      List.of(
          CASE,
          Column.text("archive", "ARCHIVE", 7),
          RATE,
          Column.number("serverMicros", "CPU µS", 0),
          Column.number("toCpu", "×CPU", 2),
          Column.number("replaySeconds", "REPLAY S", 1),
          Column.number("replaySpeed", "×SPEED", 1));

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "CASE",
      description =
          "Disasters: crash; leader-kills, after three kills of the leader; outage, 10 s after"
              + " a minute without S3. Costs: steady, 1,000 puts a second; peak, 256 clients (default: all).")
  private @Nullable List<String> only;

  @Option(
      names = "--store",
      paramLabel = "KIND",
      description =
          "directory, seaweedfs with versions, or minio over TLS (default: seaweedfs if weed is on the PATH).")
  private Storage.Kind store =
      Programs.onPath("weed").isPresent() ? Storage.Kind.seaweedfs : Storage.Kind.directory;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "Rounds per cost (default: 3; quick: 1).")
  private @Nullable Integer rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "The duration of such a round (default: 60; quick: 1).")
  private @Nullable Integer seconds;

  private final List<String> missed = new ArrayList<>();

  public BackupCommand() {}

  @Override
  protected void measure(Report report) {
    atLeast("--seconds", seconds, 1);
    List<String> possible =
        Stream.concat(DISASTERS.stream(), LOADS.stream())
            .filter(name -> store != Storage.Kind.directory || !name.equals("outage"))
            .toList();
    List<String> cases = only == null ? possible : only;
    if (!possible.containsAll(cases)) {
      throw new HarnessException("--only accepts " + possible + "; outage needs an S3 server");
    }
    report.say("archive: " + store);
    for (String name : cases) {
      if (LOADS.contains(name)) {
        compare(report, name);
      } else {
        lose(report, name);
      }
    }
    if (!missed.isEmpty() && !isQuick()) {
      throw new HarnessException("missed targets: " + String.join(", ", missed));
    }
  }

  private void lose(Report report, String name) {
    report.begin(DISASTER_COLUMNS);
    report.progress(name);
    try (Storage storage = new Storage(store)) {
      Row row =
          new Disaster(storage, isQuick() ? 1 : Subject.MEMBERS)
              .after(
                  isQuick() ? Duration.ZERO : WARM_UP, cluster -> prelude(name, cluster, storage));
      report.add(row.with("case", name));
      expect(row.figure("lostSeconds").orElseThrow() <= 2, "LOST S of " + name);
      expect(row.figure("perSecond").orElseThrow() >= 750, "PUTS/S of " + name);
    }
  }

  private void prelude(String name, Cluster cluster, Storage storage) {
    Duration second = Duration.ofMillis(isQuick() ? 10 : 1000);
    if (name.equals("outage")) {
      storage.killServer();
      cluster.runFor(second.multipliedBy(60));
      storage.startServer();
    }
    cluster.runFor(second.multipliedBy(10));
    for (int kills = 0; name.equals("leader-kills") && kills < 3; kills++) {
      ClusterMember leader = cluster.awaitLeader();
      leader.kill();
      leader.start(storage.flag());
      cluster.runFor(second.multipliedBy(2));
    }
    // Wait for a random time, so that the disaster strikes at any point between two uploads.
    cluster.runFor(Duration.ofNanos(ThreadLocalRandom.current().nextLong(second.toNanos())));
  }

  private void compare(Report report, String name) {
    report.begin(COST_COLUMNS);
    List<Row> rows =
        report.alternate(
            name,
            chosen(rounds, 1, 3),
            List.of("off", "on"),
            archive ->
                (archive.equals("on") ? withArchive(name) : withoutArchive(name))
                    .with("case", name)
                    .with("archive", archive));
    Row on = rows.get(1);
    double toCpu = on.ratio(rows.get(0), "serverMicros");
    report.add(rows.get(0));
    report.add(on.with("toCpu", toCpu));
    expect(toCpu <= 1.1, "×CPU of " + name);
    expect(on.figure("replaySpeed").orElseThrow() >= 10, "×SPEED of " + name);
  }

  private Row withoutArchive(String name) {
    try (Subject subject = Subject.open(Subject.BALSA, Subject.MEMBERS, List.of())) {
      return put(name, subject);
    }
  }

  private Row withArchive(String name) {
    try (Storage storage = new Storage(store)) {
      Row row;
      try (Subject subject =
          Subject.open(Subject.BALSA, storage.server(), Subject.MEMBERS, List.of(storage.flag()))) {
        Cluster cluster = subject.cluster();
        Disaster.awaitArchived(cluster);
        row = put(name, subject);
        Disaster.awaitArchived(cluster);
      }
      long start = System.nanoTime();
      var _ = storage.run("verify", List.of());
      double replay = (System.nanoTime() - start) / 1e9;
      return row.with("replaySeconds", replay).with("replaySpeed", duration().toSeconds() / replay);
    }
  }

  private Row put(String name, Subject subject) {
    if (name.equals("peak")) {
      return PeakLoad.puts(subject, duration());
    }
    long before = subject.usage().orElseThrow().cpuMicros();
    try (WriteLoad load = Disaster.load(subject.cluster(), revision -> {})) {
      subject.cluster().runFor(duration());
      load.stop();
      double puts =
          (double) load.attempts().stream().filter(WriteLoad.Attempt::isAcknowledged).count();
      long after = Usage.whenIdle(subject::usage, duration()).orElseThrow().cpuMicros();
      return new Row()
          .with("perSecond", puts / duration().toSeconds())
          .with("serverMicros", (after - before) / puts);
    }
  }

  private Duration duration() {
    return Duration.ofSeconds(chosen(seconds, 1, 60));
  }

  private void expect(boolean isMet, String target) {
    if (!isMet) {
      missed.add(target);
    }
  }
}
