package io.balsa.kv.simulator.fault;

import static io.balsa.raft.testkit.world.World.MILLI;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.util.List;
import java.util.stream.Stream;

/** Injects the faults that the seed has enabled, at random times and while the cluster changes. */
public final class Faults implements Workload, MemberListener {
  private final StoreRun run;
  private final Dice dice;
  private final ProcessFaults processes;
  private final DiskFaults disks;
  private final NetworkFaults links;
  private final DataFaults data;
  private final List<Fault> enabled;
  private final long pauseNanosMax;
  private final boolean leavesBehind;

  public Faults(StoreRun run) {
    this.run = run;
    this.dice = new Dice(run, run.world().random("faults"));
    this.processes = new ProcessFaults(run.cluster(), dice);
    this.disks = new DiskFaults(dice);
    this.links = new NetworkFaults(run, dice);
    this.data = new DataFaults(run, dice);
    this.enabled =
        Stream.of(processes.kinds(), disks.kinds(), links.kinds(), data.kinds())
            .flatMap(List::stream)
            .filter(fault -> run.enables(fault.name(), fault.percent()))
            .toList();
    this.pauseNanosMax = run.electionNanos() << dice.random().nextInt(1, 4);
    this.leavesBehind = run.enables("left-behind", 35);
  }

  @Override
  public List<String> flags() {
    return leavesBehind ? List.of("--snapshot-catchup-entries=0") : List.of();
  }

  @Override
  public void start() {
    run.machines().network().setCalm(!run.enables("lossy-network", 30));
    if (run.enables("faults-in-transitions", 40)) {
      run.cluster().addListener(this);
    }
    if (run.enables("deaf-follower", 40)) {
      run.cluster().history().addListener((revision, events) -> onRevision());
    }
    // Delay the first fault, so that the cluster forms first in most runs.
    long calmNanos = dice.random().nextLong(4 * run.electionNanos());
    if (run.enables("early-damage", 30) && run.cluster().founders().size() > 1) {
      data.damageEarly(dice.victim());
      calmNanos += 4 * run.electionNanos(); // A repair needs a stable leader.
    } else if (leavesBehind && run.cluster().founders().size() > 1) {
      dice.after(run.electionNanos(), links::leaveFollowerBehind);
      calmNanos += 3 * run.electionNanos();
    }
    dice.after(calmNanos, this::strikeRepeatedly);
  }

  /** After a new revision, sometimes drops the messages to a follower, because further writes are then likely to be in flight. */
  private void onRevision() {
    if (dice.random().nextInt(20) == 0) {
      dice.after(0, links::deafenFollower);
    }
  }

  private void strikeRepeatedly() {
    strikeAny(dice.victim());
    dice.after(dice.random().nextLong(pauseNanosMax), this::strikeRepeatedly);
  }

  private void strikeAny(SimMember victim) {
    if (!enabled.isEmpty() && run.cluster().members().contains(victim)) {
      strike(dice.oneOf(enabled), victim);
    }
  }

  private void strike(Fault fault, SimMember victim) {
    run.world().trace().note(victim.name(), () -> "fault: " + fault.name());
    run.reach(fault.name());
    fault.strike().accept(victim);
  }

  /** Injects faults into a member just when its role, leader or membership changes. Random times rarely meet these moments. */
  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    engine
        .context()
        .node()
        .addListener(status -> {
          if (dice.random().nextInt(status.membership().isJoint() ? 6 : 30) == 0) {
            dice.after(dice.random().nextLong(4 * MILLI), () -> strikeAny(process.member()));
          }
        });
  }

  @Override
  public void onAdminChange() {
    long soon = dice.random().nextLong(MILLI << dice.random().nextInt(8));
    int choice = dice.random().nextInt(8);
    if (choice == 0) {
      dice.after(soon, () -> strikeAny(dice.victim()));
    } else if (choice == 1 && enabled.contains(processes.blackout)) {
      dice.after(soon, () -> strike(processes.blackout, dice.victim()));
    }
  }

  @Override
  public void onPhase(Phase phase) {
    if (phase == Phase.MAJORITY) {
      run.machines().network().healAll();
      run.machines().network().setCalm(true);
      run.machines().all().forEach(disks::heal);
      run.cluster().members().forEach(processes::heal);
    } else if (phase == Phase.HEALED) {
      // Hide the damaged blocks that no read has found yet. Finding one stops a member, which would
      // be a new fault.
      run.machines().all().forEach(SimMember::hideDamagedBlock);
    }
  }
}
