package io.balsa.examples.chaos.limits;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.fault.Mounts;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Await;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;

/**
 * A run of the workload {@code limits}. Each round draws a {@link Load}, in some rounds with a {@link Shortage}, and then
 * empties the store. One thread runs the rounds.
 */
public final class LimitsRun {
  /** The size of a member's disk: five times the quota; docs/store/disk.md advises at least four. */
  private static final String DISK_SIZE = "1280M";

  private static final List<String> FLAGS =
      List.of("--quota-backend-bytes=" + (256 << 20), "--bcrypt-cost=4", "--auth-token-ttl=86400");
  private static final int ROUNDS_PER_FAULT = 3;
  private static final int ROUNDS_PER_LEVELS = 20;
  private static final int FAULT_DELAY_MILLIS_MAX = 5_000;

  /**
   * The number of puts during a fault. Many are needed, because a member notices a faulty disk only when it needs another
   * memtable or log segment.
   */
  private static final int FAULT_PUTS = 80;

  private static final int FAULT_PUT_BYTES = 256 << 10;

  private final LimitsPlan plan;
  private final Testbed testbed;
  private final Mounts mounts;
  private final PrintWriter out;
  private final long startNanos = System.nanoTime();
  private final List<Draw> draws = new CopyOnWriteArrayList<>();
  private volatile String phase = "the start";
  private volatile String summary = "";

  /** The result of a run, with a text for people. */
  public record Report(boolean passed, String text) {}

  private LimitsRun(LimitsPlan plan, Testbed testbed, Mounts mounts, PrintWriter out) {
    this.plan = plan;
    this.testbed = testbed;
    this.mounts = mounts;
    this.out = out;
  }

  /** Starts a cluster in the directory, and runs rounds until the time is over or a check fails. */
  public static Report run(LimitsPlan plan, ServerProgram server, Path dir, PrintWriter out) {
    Cluster.Builder builder =
        Cluster.of(Machine.program(server, dir)).dir(dir).size(plan.nodes()).flags(FLAGS);
    // Resources close in reverse order, so frozen disks are thawed before the members are killed.
    try (FileChannel ports = lockPorts();
        Cluster cluster = builder.build();
        Mounts mounts = new Mounts()) {
      for (ClusterMember member : cluster.members()) {
        Machine machine = new Machine(member);
        member.addFlags(machine.flags());
        if (plan.faults().stream().anyMatch(Shortage::needsMounts)) {
          mounts.mountImage(machine.dataDisk(), DISK_SIZE);
          mounts.mountImage(machine.logDisk(), DISK_SIZE);
        }
      }
      cluster.startAll();
      ports.close();
      try (Testbed testbed = new Testbed(cluster)) {
        return new LimitsRun(plan, testbed, mounts, out).report(cluster);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until no other run is between choosing its ports and binding them. */
  private static FileChannel lockPorts() throws IOException {
    Path file =
        Path.of(
            System.getProperty("java.io.tmpdir"), "balsa-ports-" + System.getProperty("user.name"));
    return FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)
        .lock()
        .channel();
  }

  private Report report(Cluster cluster) {
    log(cluster + "; files in " + cluster.dir());
    Optional<String> violation =
        testbed.firstViolation(this::runRounds, () -> "\n  during " + phase + ": " + draws);
    if (violation.isEmpty()) {
      return new Report(true, summary);
    }
    return new Report(
        false,
        cluster.logs()
            + "\n\nVIOLATED "
            + violation.get()
            + "\n  logs: "
            + cluster.dir().resolve("n*/log")
            + "\n");
  }

  private void runRounds() {
    testbed.enableAuthentication();
    RenewedLease lease = new RenewedLease(testbed);
    Availability availability = new Availability(testbed);
    Levels levels =
        new Levels(testbed.members().stream().map(each -> new Machine(each.member())).toList());
    int round = plan.firstRound();
    boolean isLast;
    do {
      runRound(round, availability);
      isLast = seconds() >= plan.minutes() * 60;
      if (isLast || round % ROUNDS_PER_LEVELS == 0) {
        phase = "the check of the levels after round " + round;
        log("levels: " + levels.await());
      }
      round++;
    } while (!isLast);
    summary =
        String.format(
            Locale.ROOT,
            "%d rounds; longest outage of a healthy member: %.1f s; longest time between two renewals: %.1f s%n",
            round - plan.firstRound(),
            availability.longestOutageSeconds(),
            lease.verify());
  }

  private void runRound(int round, Availability availability) {
    phase = "round " + round;
    draws.clear();
    if (plan.faults().isEmpty() || round % ROUNDS_PER_FAULT != 0) {
      runLoad(round, availability, testbed.members());
    } else {
      runLoadWithFault(round, availability);
    }
    availability.await(testbed.members());
    testbed.compareHashes();
    var delete = KeySpan.ofPrefix(Load.PREFIX).delete().build();
    testbed.retry("delete the keys", member -> testbed.patient(member.kv()).deleteRange(delete));
    long revision = testbed.retry("write", member -> Testbed.touch(member, Load.PREFIX));
    var compaction = CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    testbed.ensure(
        "compact",
        "has been compacted",
        member -> testbed.patient(member.kv()).compact(compaction));
    availability.await(testbed.members());
    testbed.expectCommandsOf(0);
  }

  private void runLoad(int round, Availability availability, List<MemberCalls> targets) {
    Load load = plan.deal(plan.loads(), round - 1, "loads");
    SplittableRandom random = plan.random(round, "load");
    MemberCalls target = targets.get(random.split().nextInt(targets.size()));
    Draw draw = new Draw(Draw.label(load) + " on " + target.member().name() + " ", random);
    draws.add(draw);
    availability.setFlooded(load.floods() ? target : null);
    String result = load.run(new Load.Context(testbed, draw, target, Load.PREFIX + round + "/"));
    availability.setFlooded(null);
    log("round " + round + ": " + draw + ": " + result);
  }

  /**
   * Runs a load while one member has a fault. The fault lasts until the other members have served the whole load, so a cluster
   * that waits for the faulty member fails the test.
   */
  private void runLoadWithFault(int round, Availability availability) {
    Shortage fault = plan.deal(plan.faults(), round / ROUNDS_PER_FAULT - 1, "faults");
    SplittableRandom random = plan.random(round, "fault");
    boolean hitsLeader = random.nextInt(3) > 0;
    MemberCalls victim = hitsLeader ? testbed.leader() : testbed.after(testbed.leader());
    Draw draw =
        new Draw(
            Draw.label(fault)
                + " of the "
                + (hitsLeader ? "leader " : "follower ")
                + victim.member().name()
                + " ",
            random);
    draws.add(draw);
    testbed.setSick(fault.effect() == Shortage.Effect.NONE ? null : victim);
    Future<?> load = testbed.start("load", () -> runLoad(round, availability, testbed.healthy()));
    var _ =
        Await.holds(
            Duration.ofMillis(draw.size("delay-millis", FAULT_DELAY_MILLIS_MAX)), load::isDone);
    Testbed.requireRunning(victim.member());
    Runnable heal = fault.inject(new Machine(victim.member()), mounts, draw);
    log("round " + round + ": " + draw);
    if (fault == Shortage.OUTPUT_BLOCKED) {
      moveLeader(); // Every member logs this.
    }
    KeyLoads.overwrite(testbed, Load.PREFIX, FAULT_PUTS, FAULT_PUT_BYTES);
    Await.pause(RenewedLease.TTL.plusSeconds(2));
    Await.done(load);
    availability.await(testbed.healthy());
    heal.run();
    phase = "the recovery of round " + round;
    recover(victim, fault, availability);
    testbed.setSick(null);
  }

  private void moveLeader() {
    MemberCalls leader = testbed.leader();
    long successor =
        testbed
            .retry("ask for the status", () -> testbed.after(leader), Testbed::status)
            .getHeader()
            .getMemberId();
    Testbed.attempt(() ->
        leader
            .maintenance()
            .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(successor).build()));
  }

  private void recover(MemberCalls victim, Shortage fault, Availability availability) {
    ClusterMember member = victim.member();
    availability.await(List.of(victim));
    if (!member.isRunning() && fault.effect() == Shortage.Effect.MAY_EXIT) {
      Testbed.require(
          fault == Shortage.MEMORY
              || fault == Shortage.KILL
              || !member.logTail().contains("OutOfMemoryError"),
          "%s ran out of memory",
          member);
      log(
          member.name()
              + " exited with code "
              + member.exitCode().orElseThrow()
              + "; restarting it");
      member.launch();
      availability.await(List.of(victim));
    }
    Testbed.requireRunning(member);
  }

  private double seconds() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private void log(String message) {
    out.printf(Locale.ROOT, "%8.1f s  %s%n", seconds(), message).flush();
  }
}
