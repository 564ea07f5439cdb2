package io.balsa.kv.simulator.fault;

import static io.balsa.raft.testkit.world.World.FOREVER;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.world.LinkSets;
import java.util.ArrayList;
import java.util.List;

/** Keeps as many members down or cut off in {@link Phase#MAJORITY} as the cluster can spare. */
public final class AbsentMinority implements Workload {
  private final StoreRun run;
  private final SimCluster cluster;
  private final Dice dice;
  private final List<SimMember> absent = new ArrayList<>();
  private final List<NodeId> absentIds = new ArrayList<>();

  public AbsentMinority(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    this.dice = new Dice(run, run.world().random("minority"));
  }

  @Override
  public void onPhase(Phase phase) {
    if (phase == Phase.MAJORITY) {
      dice.shuffled(cluster.members())
          .forEach(member -> cluster.id(member).ifPresent(id -> tryToSpare(member, id)));
      cluster.setAbsent(absent);
      releaseWhenNeeded();
    } else if (phase == Phase.HEALED) {
      release();
    }
  }

  private void tryToSpare(SimMember member, NodeId id) {
    absentIds.add(id);
    if (!cluster.ledger().hasQuorumWithout(absentIds)) {
      absentIds.remove(id);
      return;
    }
    absent.add(member);
    run.reach("absent-member");
    run.world().trace().note(member.name(), "stays absent");
    if (dice.random().nextBoolean()) {
      cluster.startAfter(member, FOREVER);
      member.losePower();
    } else {
      List<String> all = run.machines().all().stream().map(SimMember::name).toList();
      run.machines().network().cut(LinkSets.between(List.of(member.name()), all), FOREVER);
    }
  }

  /** Brings the absent members back as soon as the others lack a quorum, which a membership change in flight can cause. */
  private void releaseWhenNeeded() {
    if (absent.isEmpty() || !cluster.ledger().hasQuorumWithout(absentIds)) {
      release();
    } else {
      run.after(run.electionNanos(), this::releaseWhenNeeded);
    }
  }

  private void release() {
    run.machines().network().healAll();
    absent.forEach(member -> cluster.startAfter(member, dice.nanos() / 8));
    absent.clear();
    cluster.setAbsent(absent);
  }
}
