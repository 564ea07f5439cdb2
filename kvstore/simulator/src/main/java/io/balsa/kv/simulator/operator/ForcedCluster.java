package io.balsa.kv.simulator.operator;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.MemberLedger;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** After all other checks, destroys all members but one, and recovers with {@code --force-new-cluster}. */
public final class ForcedCluster implements Workload {
  private final StoreRun run;
  private final SimCluster cluster;
  private final SplittableRandom random;

  public ForcedCluster(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    this.random = run.world().random("forced cluster");
  }

  /**
   * Forces a new cluster from the leader. No other survivor would do, because the other oracles assume that no committed entry is
   * lost.
   */
  @Override
  public void check() {
    MemberLedger ledger = cluster.ledger();
    if (ledger.committed().members().stream().noneMatch(ledger::isImpaired)) {
      cluster.leader().filter(this::storesAllCommitted).ifPresent(this::recoverFrom);
    }
  }

  /**
   * Returns whether the leader has persisted all committed entries. The followers can commit an entry before it is on the
   * leader's disk.
   */
  private boolean storesAllCommitted(SimMember leader) {
    return SimCluster.status(leader).orElseThrow().persistedIndex()
        >= cluster.ledger().commitIndex();
  }

  private void recoverFrom(SimMember survivor) {
    Caretaker caretaker = run.get(Caretaker.class);
    for (SimMember other : cluster.members()) {
      if (!other.equals(survivor)) {
        var _ = cluster.id(other).map(cluster.ledger()::tryRequestRemoval);
        caretaker.moving.add(other);
        caretaker.wipe(other);
      }
    }
    List<String> flags = List.of("--force-new-cluster", "--initial-cluster-state=existing");
    cluster.supervise(survivor, () -> flags);
    survivor.losePower();
    survivor.disk().beforeChange(random.nextInt(1, 30), survivor::losePower);
    awaitReady(survivor);
    survivor.disk().heal();

    // Add a member, and restart with --force-new-cluster still set, as in a forgotten unit file.
    // That must not remove the new member.
    SimMember added = cluster.newMachine();
    if (new MemberCalls(run, "operator").add(added, false)) {
      awaitReady(added);
      survivor.losePower();
      awaitReady(survivor);
      run.reach("force-new-cluster");
    }
  }

  private void awaitReady(SimMember member) {
    run.awaitNone(() -> member.isReady() ? Optional.empty() : Optional.of(member + " isn't ready"));
  }
}
