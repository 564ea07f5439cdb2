package io.balsa.kv.simulator.fault;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Damages and destroys the data of members, as long as a majority stays intact. */
final class DataFaults implements MemberListener {
  private final StoreRun run;
  private final SimCluster cluster;
  private final Dice dice;

  /** The machines damaged so far. None is damaged more than twice, because a member refuses a third repair within ten minutes. */
  private final List<SimMember> damaged = new ArrayList<>();

  /** The ids of the directories that were damaged or lost, by member. */
  private final Map<NodeId, Long> lostDirectories = new HashMap<>();

  private final Set<SimMember> copies = new HashSet<>();

  DataFaults(StoreRun run, Dice dice) {
    this.run = run;
    this.cluster = run.cluster();
    this.dice = dice;
    run.machines().addListener(this);
    cluster.ledger().onChange(before -> onMembersChanged());
  }

  List<Fault> kinds() {
    return List.of(
        new Fault("damaged-log", 12, victim -> damage(victim, SimMember::damageLog)),
        new Fault("damaged-state", 15, victim -> damage(victim, SimMember::damageState)),
        new Fault("damaged-block", 10, victim -> damage(victim, SimMember::damageStateBlock)),
        new Fault("lost-disk", 15, this::loseDisk),
        new Fault("damaged-copy", 20, this::startDamagedCopy));
  }

  /** Damages a member, or starts a damaged copy of it, soon after the cluster has formed. A repair takes most of the fault phase. */
  void damageEarly(SimMember victim) {
    boolean isFormed = cluster.running().size() > 2 && victim.isReady();
    if (!isFormed || !victim.hasFlushedState()) {
      if (isFormed) {
        victim.stop(); // This flushes the state.
      }
      dice.after(run.electionNanos() / 4, () -> damageEarly(victim));
    } else if (dice.random().nextBoolean()) {
      damage(victim, SimMember::damageState);
    } else {
      startDamagedCopy(victim);
    }
  }

  /**
   * Often cuts a damaged member's power at a membership change. This interrupts its repair after the cluster has demoted it,
   * while it still has its files.
   */
  private void onMembersChanged() {
    for (SimMember member : damaged) {
      if (member.engine().isEmpty() && dice.random().nextInt(4) > 0) {
        dice.after(0, member::losePower);
      }
    }
  }

  private boolean tryImpair(SimMember victim) {
    if (victim.engine().isEmpty()
        || !cluster.ledger().tryImpair(cluster.id(victim).orElseThrow())) {
      return false;
    }
    lostDirectories.put(cluster.id(victim).orElseThrow(), victim.directory());
    return true;
  }

  /** Marks a damaged member as recovered once it serves from a new directory. The oracles then make no more exceptions for it. */
  @Override
  public void onReady(MemberProcess process) {
    SimMember member = process.member();
    cluster
        .id(member)
        .filter(id -> lostDirectories.getOrDefault(id, member.directory()) != member.directory())
        .ifPresent(id -> {
          lostDirectories.remove(id);
          cluster.ledger().onRecovered(id);
          run.reach("refill");
        });
  }

  private void damage(SimMember victim, Predicate<SimMember> damage) {
    if (Collections.frequency(damaged, victim) >= 2 || !tryImpair(victim)) {
      return;
    }
    NodeId id = cluster.id(victim).orElseThrow();
    victim.crash();
    if (!damage.test(victim)) {
      cluster.ledger().onRecovered(id);
      return;
    }
    damaged.add(victim);
    if (dice.random().nextBoolean()) {
      victim.disk().beforeChange(dice.random().nextInt(1, 40), victim::losePower);
    } else if (dice.random().nextBoolean()) {
      victim.disk().failCall(dice.random().nextInt(1, 100));
    }
  }

  /** The machine starts again with its old flags and an empty disk, as a pod does that has lost its volume. */
  private void loseDisk(SimMember victim) {
    if (!tryImpair(victim)) {
      return;
    }
    // Use the flags for joining if a majority of the initial members may be empty. They couldn't
    // know of their cluster, and would bootstrap another one.
    if (cluster.founders().size() == 1 || !damaged.isEmpty()) {
      cluster.supervise(victim, () -> cluster.joinFlags(victim));
    }
    damaged.add(victim);
    victim.wipe();
  }

  /** Starts a damaged copy of a member, with its flags, on another host that reaches the cluster. The original is often down. */
  private void startDamagedCopy(SimMember original) {
    if (!original.isReady() || !original.hasFlushedState() || copies.size() == 2) {
      return;
    }
    SimMember copy = run.machines().create(original.name() + "-copy" + copies.size());
    copies.add(copy);
    copy.copyDiskFrom(original);
    copy.damageState();
    copy.start(
        List.of(
            "--name=" + original.name(),
            "--initial-advertise-peer-urls=" + original.peerUrl(),
            "--initial-cluster-state=existing"));
    if (dice.random().nextInt(6) > 0) {
      cluster.startAfter(original, 4 * run.electionNanos() + dice.nanos());
      original.crash();
    }
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    run.check(
        !copies.contains(process.member()),
        "CopyNeverJoins",
        "the damaged backup on %s has become member %s",
        process,
        engine.context().self());
  }
}
