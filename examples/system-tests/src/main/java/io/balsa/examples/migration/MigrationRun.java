package io.balsa.examples.migration;

import io.balsa.examples.chaos.FinalStateReader;
import io.balsa.examples.chaos.Watchers;
import io.balsa.examples.chaos.checker.FinalStateChecker;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.watch.WatchRange;
import io.balsa.examples.demo.Narrator;
import io.balsa.examples.migration.MigrationTestMain.Plan;
import io.balsa.examples.process.Await;
import io.balsa.examples.process.ClusterSpec;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.Installation;
import io.balsa.examples.process.LocalCluster;
import io.balsa.examples.process.LogTail;
import io.balsa.examples.process.MemberSpec;
import io.balsa.examples.process.Programs;
import io.balsa.examples.process.SnapshotRestore;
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
  private static final int MEMBERS = 3;
  private static final Duration WARM_UP = Duration.ofSeconds(3);
  private static final Duration AFTERWARDS = Duration.ofSeconds(5);
  private static final Duration MOVE_DEADLINE = Duration.ofMinutes(1);

  private final Plan plan;
  private final Installation etcdHome;
  private final Installation balsaHome;
  private final Narrator narrator = new Narrator(System.out, Boolean.getBoolean("balsa.terminal"));

  MigrationRun(Plan plan, Installation etcdHome, Installation balsaHome) {
    this.plan = plan;
    this.etcdHome = etcdHome;
    this.balsaHome = balsaHome;
  }

  /** Returns whether all checks have passed. */
  boolean run() throws InterruptedException {
    narrator.say("Moving three members of etcd to three members of Balsa");
    try (LocalCluster etcd =
            LocalCluster.start(etcdHome, plan.dir().resolve("etcd"), MEMBERS, List.of());
        Clients clients = new Clients(etcd.members());
        Watchers watchers = new Watchers(ranges(), new Recorder(), clients::forWatchers)) {
      PutLoad load = new PutLoad(clients, plan.rate());
      pause(etcd, WARM_UP);
      narrator.step("load", "%,d puts a second on etcd, %d watchers", plan.rate(), plan.watchers());
      try (LocalCluster balsa = startStandby(etcd)) {
        clients.addStandby(balsa.members());
        Duration pause = migrate(etcd, balsa, clients, load);
        pause(balsa, AFTERWARDS);
        load.stop();
        narrator.step("load", "%,d puts were acknowledged", load.acknowledged().size());
        return check(clients, watchers, load, pause);
      }
    }
  }

  private List<WatchRange> ranges() {
    return IntStream.range(0, plan.watchers())
        .mapToObj(PutLoad::prefix)
        .map(prefix -> new WatchRange(prefix, end(prefix), true, true, false, true))
        .toList();
  }

  /** Returns the first key after all keys with the prefix, which ends in a slash. */
  private static String end(String prefix) {
    return prefix.substring(0, prefix.length() - 1) + (char) ('/' + 1);
  }

  /** Saves a snapshot of etcd, and starts members of Balsa that are restored from it. */
  private LocalCluster startStandby(LocalCluster etcd) {
    Path snapshot = plan.dir().resolve("snapshot.db");
    var unused =
        Programs.run(
            balsaHome.tool(),
            List.of(
                "snapshot",
                "save",
                snapshot.toString(),
                "--endpoints=" + etcd.spec().clientUrls()));
    Path dir = plan.dir().resolve("balsa");
    ClusterSpec spec = ClusterSpec.onFreePorts(dir, MEMBERS, List.of());
    SnapshotRestore.run(balsaHome.tool(), snapshot, spec, "--standby");
    LocalCluster balsa = LocalCluster.stopped(balsaHome, dir, spec, MemberSpec::peerUrl);
    try {
      balsa.startAll();
    } catch (ExampleException e) {
      balsa.close();
      throw e;
    }
    narrator.step("standby", "restored three members of Balsa from a snapshot and started them");
    return balsa;
  }

  /** Follows etcd for some time, then moves the clients. Returns how long writes paused. */
  private Duration migrate(LocalCluster etcd, LocalCluster balsa, Clients clients, PutLoad load)
      throws InterruptedException {
    MigrateProcess process =
        new MigrateProcess(
            List.of(
                balsaHome.tool().toString(),
                "migrate",
                "--from=" + etcd.spec().clientUrls(),
                "--endpoints=" + balsa.spec().clientUrls()),
            plan.dir().resolve("migrate.log"));
    Optional<Killer> killer =
        plan.kills()
            ? Optional.of(new Killer(etcd, balsa, clients, process, plan.seed()))
            : Optional.empty();
    try {
      CompletableFuture<Void> following =
          CompletableFuture.runAsync(
              () -> {
                try {
                  process.run();
                } catch (InterruptedException e) {
                  Thread.currentThread().interrupt();
                }
              });
      pause(balsa, plan.following());
      process.stop();
      following.join();
      narrator.step("follow", "%s", lastLine());
      long start = System.nanoTime();
      process.run("--finish");
      Await.until("the clients have moved", MOVE_DEADLINE, clients::hasMoved);
      narrator.step("finish", "%s", lastLine());
      killer.ifPresent(running -> narrator.step("kills", "%s, all started again", running.stop()));
      pause(balsa, Duration.ofSeconds(1));
      return load.longestPause(start);
    } finally {
      killer.ifPresent(Killer::close);
    }
  }

  private String lastLine() {
    return LogTail.latestMessage(plan.dir().resolve("migrate.log"));
  }

  private boolean check(Clients clients, Watchers watchers, PutLoad load, Duration pause) {
    long revision = FinalStateReader.revision(clients.balsa());
    boolean isComplete = watchers.awaitHistory(revision);
    EventHistory history = watchers.eventHistory();
    if (!isComplete) {
      throw new ExampleException(
          "the watch of all keys received events up to revision "
              + history.lastRevision()
              + ", expected "
              + revision);
    }
    List<Verdict> verdicts = new ArrayList<>();
    verdicts.add(LoadChecker.check(load.acknowledged(), history));
    verdicts.add(LoadChecker.checkHistory(history));
    verdicts.add(watchers.check(history));
    verdicts.add(
        FinalStateChecker.check(FinalStateReader.states(clients.balsa(), revision), history));
    if (!plan.kills()) {
      verdicts.add(LoadChecker.checkPause(pause));
    }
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
        load.unknown().isEmpty() ? "none" : load.unknown());
    Set<Boolean> sides =
        load.acknowledged().stream().map(PutLoad.Put::isOnBalsa).collect(Collectors.toSet());
    if (sides.size() < 2) {
      throw new ExampleException("the load didn't reach both clusters");
    }
    return verdicts.stream().noneMatch(Verdict::isViolated);
  }

  private static void pause(LocalCluster cluster, Duration time) {
    if (Await.holds(time, cluster::isClosed)) {
      throw new ExampleException("interrupted");
    }
  }
}
