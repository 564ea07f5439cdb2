package io.balsa.kv.simulator.operator;

import io.balsa.kv.members.MemberList;
import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Keeps the machines in line with the member list: starts added members, and does what the last message of a member
 * advises. It deletes the data of a member that calls itself removed, and replaces or refills one that has lost its disk.
 */
public final class Caretaker implements Workload, MemberListener {
  private final StoreRun run;
  private final SimCluster cluster;
  private final MemberCalls calls;
  private final SplittableRandom random;
  private final Set<SimMember> replacing = new HashSet<>();

  /** The machines whose member is moving in or out. */
  final Set<SimMember> moving = new HashSet<>();

  public Caretaker(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    this.calls = new MemberCalls(run, "caretaker");
    this.random = run.world().random("caretaker");
    cluster.addListener(this);
  }

  @Override
  public List<String> flags() {
    // Never set the refill flag for a single member, which would refuse to bootstrap its cluster.
    boolean refills = run.enables("refill", 50) && cluster.members().size() > 1;
    return List.of("--balsa-refill-empty-directory=" + refills);
  }

  @Override
  public void start() {
    run.every(run.electionNanos() / 2, this::tend);
    cluster
        .ledger()
        .onChange(previous -> {
          if (previous.isJoint()) {
            run.onAdminChange();
          }
        });
  }

  private void tend() {
    if (cluster.ledger().commitIndex() == 0) {
      return;
    }
    for (SimMember machine : run.machines().all()) {
      if (moving.contains(machine)) {
        continue;
      }
      if (isMissing(machine)) {
        long delay = random.nextInt(3) == 0 ? random.nextLong(6 * run.electionNanos()) : 0;
        cluster.supervise(machine, () -> cluster.joinFlags(machine)).startAfter(delay);
      } else if (isSurplus(machine) && run.phase() != Phase.FAULTS && !knowsAnyMember(machine)) {
        wipe(machine);
      } else if (waitsForItsVolume(machine)) {
        allowRefill(machine);
      }
    }
  }

  /**
   * Returns whether a voter runs with an empty disk and may not be refilled. It has reached no peer at its start, so it logs its
   * advice instead of exiting.
   */
  private boolean waitsForItsVolume(SimMember machine) {
    return cluster.id(machine).filter(cluster.ledger()::isImpaired).isPresent()
        && SimCluster.status(machine)
            .filter(status ->
                status.participation() == Participation.BLANK
                    && cluster.ledger().committed().isVoter(status.self()))
            .isPresent()
        && !machine.process().orElseThrow().config().raft().refillEmptyDirectory();
  }

  private void allowRefill(SimMember machine) {
    cluster.supervise(
        machine,
        () ->
            Stream.concat(
                    cluster.joinFlags(machine).stream(),
                    Stream.of("--balsa-refill-empty-directory"))
                .toList());
    machine.crash();
  }

  private boolean isMissing(SimMember machine) {
    return !cluster.members().contains(machine) && cluster.listedAt(machine).isPresent();
  }

  private boolean isSurplus(SimMember machine) {
    return cluster.members().contains(machine) && cluster.listedAt(machine).isEmpty();
  }

  /**
   * Returns whether the machine knows the address of any current member. If it was removed, it must then learn of that and stop
   * by itself.
   */
  private boolean knowsAnyMember(SimMember machine) {
    Map<NodeId, String> current = cluster.ledger().committed().endpoints();
    return SimCluster.status(machine)
        .filter(status ->
            !Collections.disjoint(status.membership().endpoints().entrySet(), current.entrySet()))
        .isPresent();
  }

  void wipe(SimMember machine) {
    run.world().trace().note(machine.name(), "is wiped");
    cluster.retire(machine);
    machine.wipe();
  }

  @Override
  public void onExited(MemberProcess process, Exit exit) {
    SimMember machine = process.member();
    if (exit.reason() == Exit.Reason.REMOVED) {
      run.after(0, () -> wipe(machine));
    } else if (exit.message().contains("etcdctl member remove") && replacing.add(machine)) {
      run.after(0, () -> replace(machine));
    }
  }

  /**
   * Removes the machine's member, wipes its disk, and adds it as a new member. If this fails, the member asks for it again at its
   * next start.
   */
  private void replace(SimMember machine) {
    if (cluster.listedAt(machine).filter(MemberList::isStarted).filter(calls::remove).isPresent()) {
      run.reach("lost-member-removed");
      wipe(machine);
      calls.add(machine, false);
    }
    replacing.remove(machine);
  }

  @Override
  public Optional<String> unrecovered() {
    if (!replacing.isEmpty() || !moving.isEmpty()) {
      return Optional.of("a member can't be replaced or moved");
    }
    return run.machines().all().stream()
        .filter(
            machine -> isMissing(machine) || (run.phase() != Phase.MAJORITY && isSurplus(machine)))
        .map(machine -> machine + " doesn't follow the member list")
        .findFirst();
  }
}
