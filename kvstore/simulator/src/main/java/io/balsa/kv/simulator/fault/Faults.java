package io.balsa.kv.simulator.fault;

import static io.balsa.raft.testkit.world.World.MILLI;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.util.List;
import java.util.stream.Stream;

/** Injects the faults that the seed has enabled, at random times and after administrative changes. */
public final class Faults implements Workload {
  private final StoreRun run;
  private final Dice dice;
  private final ProcessFaults processes;
  private final DiskFaults disks;
  private final List<Fault> enabled;
  private final long pauseNanosMax;

  public Faults(StoreRun run) {
    this.run = run;
    this.dice = new Dice(run, run.world().random("faults"));
    this.processes = new ProcessFaults(run.cluster(), dice);
    this.disks = new DiskFaults(dice);
    this.enabled =
        Stream.of(
                processes.kinds(),
                disks.kinds(),
                new NetworkFaults(run, dice).kinds(),
                new DataFaults(run, dice).kinds())
            .flatMap(List::stream)
            .filter(fault -> run.enables(fault.name(), fault.percent()))
            .toList();
    this.pauseNanosMax = run.electionNanos() << dice.random().nextInt(1, 4);
  }

  @Override
  public void start() {
    run.machines().network().setCalm(!run.enables("lossy-network", 30));
    // Most runs let the cluster form first.
    dice.after(dice.random().nextLong(4 * run.electionNanos()), this::strikeRepeatedly);
  }

  private void strikeRepeatedly() {
    strikeAny();
    dice.after(dice.random().nextLong(pauseNanosMax), this::strikeRepeatedly);
  }

  private void strikeAny() {
    if (!enabled.isEmpty()) {
      strike(dice.oneOf(enabled));
    }
  }

  private void strike(Fault fault) {
    SimMember victim = dice.victim();
    run.world().trace().note(victim.name(), () -> "fault: " + fault.name());
    run.reach(fault.name());
    fault.strike().accept(victim);
  }

  @Override
  public void onAdminChange() {
    long soon = dice.random().nextLong(MILLI << dice.random().nextInt(8));
    int choice = dice.random().nextInt(8);
    if (choice == 0) {
      dice.after(soon, this::strikeAny);
    } else if (choice == 1 && enabled.contains(processes.blackout)) {
      dice.after(soon, () -> strike(processes.blackout));
    }
  }

  @Override
  public void onPhase(Phase phase) {
    if (phase == Phase.MAJORITY) {
      run.machines().network().healAll();
      run.machines().network().setCalm(true);
      run.machines().all().forEach(disks::heal);
      run.cluster().members().forEach(processes::heal);
    }
  }
}
