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
    if (isEnabled && run.phase() == Phase.FAULTS && random.nextInt(100) < percent) {
      List<SimMember> members = run.cluster().members();
      Optional<SimMember> victim =
          random.nextInt(3) > 0
              ? run.cluster().leader()
              : Optional.of(members.get(random.nextInt(members.size())));
      String lane = lanes.get(random.nextInt(lanes.size()));
      victim
          .flatMap(SimMember::process)
          .ifPresent(process -> process.runtime().stall(lane, random.nextInt(100, 700) * MILLI));
    }
  }
}
