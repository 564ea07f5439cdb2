package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * A fault scenario: a voter helps to commit its own demotion to learner, then loses its disk. The voters that missed
 * this change still count the demoted node as a voter. Together with that node, they are a majority of the old
 * membership. If the demoted node voted for one of them, they would elect a leader that lacks the committed change.
 */
final class DemotedVoterDiskLoss<S extends StateMachine<?>> {
  private static final int CHECKS_MAX = 100;

  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;
  private final NetworkFaults<S> network;
  private final DiskLoss<S> diskLoss;

  /** The roles of the nodes: those that receive the membership change, those that miss it, and the demoted voter. */
  private record Roles<S extends StateMachine<?>>(
      SimNode<S> leader, List<NodeId> uninformed, SimNode<S> demoted, List<NodeId> informed) {}

  DemotedVoterDiskLoss(Simulation<S> simulation, FaultPhase<S> phase, NetworkFaults<S> network) {
    this.simulation = simulation;
    this.phase = phase;
    this.network = network;
    this.diskLoss = new DiskLoss<>(simulation);
  }

  void begin() {
    roles()
        .ifPresent(roles -> {
          phase.start(
              Coverage.DEMOTED_VOTER_LOST_DISK,
              roles.demoted().id() + " is demoted and will lose its disk");
          network.cutOff(roles.uninformed());
          demote(roles);
          runWhen(() -> isLearner(roles.demoted().id()), () -> loseDisk(roles));
        });
  }

  private Optional<Roles<S>> roles() {
    Membership membership = simulation.membership().membership();
    Optional<SimNode<S>> leader =
        phase.nodes().stream()
            .filter(node -> node.isLeader() && membership.voters().contains(node.id()))
            .findFirst();
    boolean ready =
        leader.isPresent()
            && !membership.isJoint()
            && membership.voters().size() >= 3
            && DiskLoss.blank(simulation).stream().noneMatch(membership.voters()::contains);
    if (!ready) {
      return Optional.empty();
    }
    List<NodeId> others = new ArrayList<>();
    for (NodeId voter : membership.voters()) {
      if (!voter.equals(leader.get().id())) {
        others.add(phase.random().nextInt(others.size() + 1), voter);
      }
    }
    int uninformed = membership.voters().size() / 2;
    if (uninformed >= others.size()) {
      return Optional.empty();
    }
    return Optional.of(
        new Roles<>(
            leader.get(),
            others.subList(0, uninformed),
            simulation.get(others.get(uninformed)),
            others.subList(uninformed + 1, others.size())));
  }

  private void demote(Roles<S> roles) {
    SortedSet<NodeId> voters = new TreeSet<>(roles.informed());
    voters.add(roles.leader().id());
    SortedSet<NodeId> learners = new TreeSet<>(List.of(roles.demoted().id()));
    MembershipChange change = new MembershipChange(Optional.empty(), voters, learners, false);
    phase.note(roles.leader().id() + " is asked to apply " + change);
    roles.leader().requests().change(change);
  }

  private boolean isLearner(NodeId node) {
    return simulation.membership().membership().isNonVotingLearner(node);
  }

  private void loseDisk(Roles<S> roles) {
    SimNode<S> node = roles.demoted();
    if (node.isRunning()) {
      node.crash("");
      boolean lost = diskLoss.lose(node);
      phase.later(phase.between(1, 50), node::restart);
      if (lost) {
        runWhen(
            () -> node.isRunning() && node.status().participation() == Participation.MEMBER,
            () -> isolateWithUninformed(roles));
      }
    }
  }

  /** Connects the readmitted node only to the nodes that missed the membership change. */
  private void isolateWithUninformed(Roles<S> roles) {
    List<NodeId> old = new ArrayList<>(roles.uninformed());
    old.add(roles.demoted().id());
    phase.note(old + " are isolated from the other nodes");
    network.reconnect(roles.uninformed(), List.of(roles.demoted().id()));
    network.cutOff(old);
    for (NodeId id : old) {
      simulation.get(id).reportUnreachable(roles.leader().id());
    }
  }

  /** Runs the action as soon as the condition holds. Gives up after about five election timeouts. */
  private void runWhen(BooleanSupplier condition, Runnable action) {
    runWhen(condition, action, CHECKS_MAX);
  }

  private void runWhen(BooleanSupplier condition, Runnable action, int checksLeft) {
    if (condition.getAsBoolean()) {
      action.run();
    } else if (checksLeft > 0) {
      phase.later(
          simulation.swarm().electionNanos / 20, () -> runWhen(condition, action, checksLeft - 1));
    }
  }
}
