package io.balsa.examples.migration;

import io.balsa.examples.chaos.FinalStateReader;
import io.balsa.examples.chaos.Watchers;
import io.balsa.examples.chaos.checker.FinalStateChecker;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.watch.WatchRange;
import io.balsa.examples.migration.MigrationTestMain.Plan;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.LogTail;
import io.balsa.kv.testkit.process.Programs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** One migration under load. */
final class MigrationRun {
  private static final int WRITERS = 100;
  private static final int WATCHERS = 100;
  private static final int PUTS_PER_SECOND = 1_000;
  private static final Duration WARM_UP = Duration.ofSeconds(3);
  private static final Duration FOLLOWING = Duration.ofSeconds(20);
  private static final Duration AFTERWARDS = Duration.ofSeconds(5);
  private static final Duration MOVE_DEADLINE = Duration.ofMinutes(1);

  private final Plan plan;
  private final ServerProgram etcdHome;
  private final ServerProgram balsaHome;
  private final Narrator narrator = new Narrator(System.out);

  MigrationRun(Plan plan, ServerProgram etcdHome, ServerProgram balsaHome) {
    this.plan = plan;
    this.etcdHome = etcdHome;
    this.balsaHome = balsaHome;
  }

  /** Returns whether all checks have passed. */
  boolean run() {
    narrator.say("Moving three members of etcd to three members of Balsa");
    Duration period = Duration.ofSeconds(1).dividedBy(PUTS_PER_SECOND);
    try (Cluster etcd = Cluster.of(etcdHome).dir(plan.dir().resolve("etcd")).start();
        Cluster balsa = Cluster.of(balsaHome).dir(plan.dir().resolve("balsa")).build();
        Clients clients = new Clients(etcd.members());
        Watchers watchers = new Watchers(ranges(), new Recorder(), clients::forWatchers);
        WriteLoad load = WriteLoad.openLoop(WRITERS, period, clients::put)) {
      etcd.runFor(WARM_UP);
      narrator.step("load", "%,d puts a second on etcd, %d watchers", PUTS_PER_SECOND, WATCHERS);
      startStandby(etcd, balsa);
      clients.addStandby(balsa.members());
      Duration pause = migrate(etcd, balsa, clients, load);
      balsa.runFor(AFTERWARDS);
      load.stop();
      narrator.step("load", "%,d puts were acknowledged", clients.acknowledged().size());
      return check(clients, watchers, load, pause);
    }
  }

  private List<WatchRange> ranges() {
    return IntStream.range(0, WATCHERS)
        .mapToObj(Clients::prefix)
        .map(prefix -> new WatchRange(prefix, end(prefix), true, true, false, true))
        .toList();
  }

  /** Returns the first key after all keys with the prefix. */
  private static String end(String prefix) {
    return KeySpan.ofPrefix(prefix).end().toStringUtf8();
  }

  /** Saves a snapshot of etcd, and starts members of Balsa that are restored from it. */
  private void startStandby(Cluster etcd, Cluster balsa) {
    Path snapshot = plan.dir().resolve("snapshot.db");
    var _ =
        Programs.run(
            balsaHome.tool(),
            List.of("snapshot", "save", snapshot.toString(), "--endpoints=" + etcd.clientUrls()));
    balsa.restore(balsaHome.tool(), snapshot, "--standby");
    balsa.startAll();
    narrator.step("standby", "restored three members of Balsa from a snapshot and started them");
  }

  /**
   * Lets the standby cluster copy etcd's changes for some time, then promotes it and moves the clients. Returns how long writes
   * paused.
   */
  private Duration migrate(Cluster etcd, Cluster balsa, Clients clients, WriteLoad load) {
    MigrateProcess process =
        new MigrateProcess(
            balsaHome.tool(),
            List.of("--from-cluster=" + etcd.clientUrls(), "--endpoints=" + balsa.clientUrls()),
            plan.dir().resolve("migrate.log"));
    Optional<Killer> killer =
        plan.kills()
            ? Optional.of(new Killer(etcd, balsa, process, plan.seed()))
            : Optional.empty();
    try {
      CompletableFuture<Void> following = CompletableFuture.runAsync(() -> process.run("follow"));
      balsa.runFor(FOLLOWING);
      process.stop();
      following.join();
      narrator.step("follow", "%s", lastLine());
      long start = System.nanoTime();
      process.run("promote", "--planned");
      Await.until("the clients have moved", MOVE_DEADLINE, clients::hasMoved);
      narrator.step("promote", "%s", lastLine());
      killer.ifPresent(running -> narrator.step("kills", "%s, all started again", running.stop()));
      balsa.runFor(Duration.ofSeconds(1));
      return WriteLoad.longestGap(load.attempts(), start, System.nanoTime());
    } finally {
      killer.ifPresent(Killer::close);
    }
  }

  private String lastLine() {
    return LogTail.latestMessage(plan.dir().resolve("migrate.log"));
  }

  private boolean check(Clients clients, Watchers watchers, WriteLoad load, Duration pause) {
    long revision = FinalStateReader.revision(clients.balsa());
    boolean isComplete = watchers.awaitHistory(revision);
    EventHistory history = watchers.eventHistory();
    if (!isComplete) {
      throw new HarnessException(
          "the watch of all keys received events up to revision "
              + history.lastRevision()
              + ", expected "
              + revision);
    }
    List<Verdict> verdicts = new ArrayList<>();
    verdicts.add(LoadChecker.check(clients.acknowledged(), history));
    verdicts.add(LoadChecker.checkHistory(history));
    verdicts.add(watchers.check(history));
    verdicts.add(
        FinalStateChecker.check(FinalStateReader.states(clients.balsa(), revision), history));
    for (Verdict verdict : verdicts) {
      narrator.step(
          "check",
          "%s: %,d checked, %s",
          verdict.check(),
          verdict.checked(),
          verdict.isViolated() ? "VIOLATED " + verdict.count() + " times" : "valid");
      verdict.violations().forEach(narrator::failure);
    }
    narrator.step(
        "pause",
        "no put was acknowledged for %,d ms; outcome unknown: %s",
        pause.toMillis(),
        load.failures().isEmpty() ? "none" : load.failures());
    Set<Boolean> sides =
        clients.acknowledged().stream().map(Clients.Put::isOnBalsa).collect(Collectors.toSet());
    if (sides.size() < 2) {
      throw new HarnessException("the load didn't reach both clusters");
    }
    return verdicts.stream().noneMatch(Verdict::isViolated);
  }
}
