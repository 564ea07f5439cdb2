package io.balsa.kv.simulator.fault;

import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** Ends and pauses processes, and disturbs their clocks. */
final class ProcessFaults {
  private static final long DRIFT_PPM_MAX = 200_000;
  private static final long HOUR_MILLIS = 3_600_000;

  /** All machines lose their power at once, and return in any order. */
  final Fault blackout = new Fault("blackout", 40, victim -> cutAllPower());

  private final SimCluster cluster;
  private final Dice dice;

  ProcessFaults(SimCluster cluster, Dice dice) {
    this.cluster = cluster;
    this.dice = dice;
  }

  List<Fault> kinds() {
    SplittableRandom random = dice.random();
    return List.of(
        blackout,
        new Fault("crash", 50, this::crash),
        new Fault("crash-in-write", 40, this::crashInWrite),
        new Fault("crash-in-start", 25, this::crashInStart),
        new Fault("long-outage", 25, this::keepDown),
        new Fault("stop", 35, this::stop),
        ofProcess("pause", 35, process -> process.pause(dice.nanos())),
        ofProcess(
            "stalled-lane",
            50,
            process -> process.stall(dice.oneOf(process.laneNames()), dice.nanos())),
        ofProcess("stalled-apply", 35, process -> process.stall("balsa-apply", dice.nanos())),
        new Fault("long-command", 25, victim -> stallAllApplies()),
        ofProcess(
            "slow-snapshots", 20, process -> process.stall("balsa-transfer", 4 * dice.nanos())),
        ofProcess(
            "wall-clock",
            15,
            process -> process.jumpWallClock(random.nextLong(-HOUR_MILLIS, HOUR_MILLIS))),
        ofProcess(
            "clock-drift",
            25,
            process -> {
              process.setClockDrift(random.nextLong(-DRIFT_PPM_MAX, DRIFT_PPM_MAX));
              process.jumpClock(random.nextBoolean() ? dice.nanos() : 0);
            }));
  }

  private static Fault ofProcess(String name, int percent, Consumer<SimProcess> strike) {
    return new Fault(
        name, percent, victim -> victim.process().map(MemberProcess::runtime).ifPresent(strike));
  }

  private void crash(SimMember victim) {
    cluster.startAfter(victim, dice.nanos());
    if (dice.random().nextBoolean()) {
      victim.losePower();
    } else {
      victim.crash();
    }
  }

  /**
   * Keeps a member down for so long that it may miss several membership changes, and the others compact their logs beyond its
   * last entry.
   */
  private void keepDown(SimMember victim) {
    if (cluster.running().size() > 2) {
      cluster.startAfter(victim, 10 * dice.nanos());
      victim.losePower();
    }
  }

  private void crashInWrite(SimMember victim) {
    victim.disk().beforeChange(dice.random().nextInt(1, 40), () -> crash(victim));
  }

  private void crashInStart(SimMember victim) {
    crash(victim);
    crashInWrite(victim);
  }

  private void stop(SimMember victim) {
    cluster.startAfter(victim, dice.nanos());
    victim.stop();
  }

  /** Stalls the apply threads of all members for slightly different times, as one slow command would. */
  private void stallAllApplies() {
    long nanos = dice.nanos();
    for (SimMember member : cluster.members()) {
      member
          .process()
          .ifPresent(process -> process.runtime().stall("balsa-apply", nanos + dice.nanos() / 4));
    }
  }

  private void cutAllPower() {
    for (SimMember member : cluster.members()) {
      cluster.startAfter(member, dice.nanos() / 2);
      member.losePower();
    }
  }

  void heal(SimMember member) {
    cluster.startAfter(member, dice.nanos() / 8);
    member.process().ifPresent(process -> process.runtime().resume());
  }
}
