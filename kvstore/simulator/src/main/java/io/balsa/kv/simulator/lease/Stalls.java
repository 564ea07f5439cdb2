package io.balsa.kv.simulator.lease;

import static io.balsa.raft.testkit.world.World.MILLI;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Stalls a thread just before a call, which widens the gaps between a member's look-ups and its commands. */
public final class Stalls {
  private final StoreRun run;
  private final List<String> lanes;
  private final SplittableRandom random;
  private final boolean isEnabled;

  public Stalls(StoreRun run, String... lanes) {
    this.run = run;
    this.lanes = List.of(lanes);
    this.random = run.world().random("stalls at calls");
    this.isEnabled = run.enables("stalls-at-calls", 60);
  }

  /** Stalls a member, usually the leader, in this percentage of the calls. */
  public void strike(int percent) {
    if (strikes(percent)) {
      List<SimMember> members = run.cluster().members();
      Optional<SimMember> victim =
          random.nextInt(3) > 0
              ? run.cluster().leader()
              : Optional.of(members.get(random.nextInt(members.size())));
      victim.ifPresent(this::stall);
    }
  }

  /** Stalls this member in this percentage of the calls. */
  public void strike(SimMember victim, int percent) {
    if (strikes(percent)) {
      stall(victim);
    }
  }

  /** Stalls all logs in this percentage of the calls, so that the leader decides while earlier commands are uncommitted. */
  void delayCommits(int percent) {
    if (strikes(percent)) {
      run.cluster().members().forEach(member -> stall(member, "balsa-log"));
    }
  }

  private boolean strikes(int percent) {
    return isEnabled && run.phase() == Phase.FAULTS && random.nextInt(100) < percent;
  }

  private void stall(SimMember victim) {
    stall(victim, lanes.get(random.nextInt(lanes.size())));
  }

  private void stall(SimMember victim, String lane) {
    victim
        .process()
        .ifPresent(process -> process.runtime().stall(lane, random.nextInt(100, 700) * MILLI));
  }
}
