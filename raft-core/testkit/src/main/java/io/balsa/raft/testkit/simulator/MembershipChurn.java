package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Requests random membership changes, valid or not. A change can affect one or many nodes, remove the leader, and add
 * voters that haven't caught up.
 */
final class MembershipChurn<S extends StateMachine<?>> {
  private final Simulation<S> simulation;
  private final SplittableRandom random;
  private boolean isActive;

  MembershipChurn(Simulation<S> simulation, SplittableRandom random) {
    this.simulation = simulation;
    this.random = random;
  }

  void begin() {
    if (simulation.swarm().churn) {
      isActive = true;
      scheduleNext();
    }
  }

  /** Stops requesting changes. The leader may still leave a joint configuration or promote learners on its own. */
  void end() {
    isActive = false;
  }

  private void scheduleNext() {
    simulation
        .world()
        .after(
            1 + random.nextLong(2 * simulation.swarm().changeEveryNanos),
            () -> {
              if (isActive) {
                if (simulation.pauseLeftNanos() == 0) {
                  choose().ifPresent(this::request);
                }
                scheduleNext();
              }
            });
  }

  /** Returns a node that considers itself the leader, or sometimes any running node. */
  private Optional<SimNode<S>> choose() {
    boolean anyone = random.nextInt(8) == 0;
    List<SimNode<S>> candidates =
        simulation.nodes().stream()
            .filter(node -> node.isRunning() && !node.isWitness() && (anyone || node.isLeader()))
            .toList();
    return candidates.isEmpty()
        ? Optional.empty()
        : Optional.of(candidates.get(random.nextInt(candidates.size())));
  }

  private void request(SimNode<S> target) {
    MembershipEntry current = target.status().membership();
    SortedSet<NodeId> voters = new TreeSet<>(current.membership().voters());
    SortedSet<NodeId> learners = new TreeSet<>(current.membership().learners());
    int moves = random.nextInt(3) > 0 ? 1 : 1 + random.nextInt(simulation.nodes().size());
    for (int i = 0; i < moves; i++) {
      move(target.id(), voters, learners);
    }
    // A node with a blank disk doesn't vote. As a voter, it would only make the quorum larger.
    voters.removeAll(DiskLoss.blank(simulation));
    if (!voters.isEmpty()) {
      boolean guarded = random.nextInt(3) > 0;
      SortedSet<NodeId> promotable = new TreeSet<>(current.membership().promotable());
      promotable.retainAll(learners);
      if (random.nextInt(3) == 0) {
        learners.stream().filter(learner -> random.nextBoolean()).forEach(promotable::add);
      }
      promotable.removeAll(DiskLoss.blank(simulation));
      MembershipChange change =
          new MembershipChange(expected(current), voters, learners, promotable, guarded);
      request(target, withAttributes(change));
    }
  }

  private Optional<EntryId> expected(MembershipEntry current) {
    return switch (random.nextInt(8)) {
      case 0 -> Optional.of(EntryId.ZERO);
      case 1, 2, 3 -> Optional.of(current.id());
      default -> Optional.empty();
    };
  }

  private void move(NodeId leader, SortedSet<NodeId> voters, SortedSet<NodeId> learners) {
    Optional<NodeId> outsider =
        any(
            simulation.nodes().stream()
                .map(SimNode::id)
                .filter(node -> !voters.contains(node) && !learners.contains(node))
                .toList());
    Optional<NodeId> voter = random.nextInt(4) == 0 ? Optional.of(leader) : any(voters);
    Optional<NodeId> learner = any(learners);
    switch (random.nextInt(8)) {
      case 0, 1 -> outsider.ifPresent(learners::add);
      case 2, 3 -> learner.ifPresent(node -> transfer(node, learners, voters));
      case 4 -> voter.filter(voters::contains).ifPresent(node -> transfer(node, voters, learners));
      case 5 -> voter.ifPresent(voters::remove);
      case 6 -> learner.ifPresent(learners::remove);
      default -> {
        outsider.ifPresent(voters::add);
        voter.filter(node -> random.nextBoolean()).ifPresent(voters::remove);
      }
    }
  }

  private static void transfer(NodeId node, SortedSet<NodeId> from, SortedSet<NodeId> to) {
    from.remove(node);
    to.add(node);
  }

  private Optional<NodeId> any(Collection<NodeId> nodes) {
    return nodes.isEmpty()
        ? Optional.empty()
        : nodes.stream().skip(random.nextInt(nodes.size())).findFirst();
  }

  /** Adds random endpoints and priorities, and names the witnesses, because the change may add one again. */
  private MembershipChange withAttributes(MembershipChange change) {
    SplittableRandom features = simulation.features();
    SortedMap<NodeId, String> endpoints = new TreeMap<>();
    SortedMap<NodeId, Integer> priorities = new TreeMap<>();
    SortedSet<NodeId> members = new TreeSet<>(change.voters());
    members.addAll(change.learners());
    for (NodeId member : members) {
      if (simulation.swarm().endpoints && features.nextInt(3) == 0) {
        endpoints.put(member, member + ":" + features.nextInt(100));
      }
      if (simulation.swarm().priorities && features.nextInt(8) == 0) {
        priorities.put(member, features.nextInt(4));
      }
    }
    if (!endpoints.isEmpty()) {
      simulation.reached(Coverage.ENDPOINT_CHANGED);
    }
    return withWitnesses(change).withEndpoints(endpoints).withPriorities(priorities);
  }

  private MembershipChange withWitnesses(MembershipChange change) {
    List<NodeId> witnesses =
        simulation.nodes().stream()
            .filter(SimNode::isWitness)
            .map(SimNode::id)
            .filter(id -> change.voters().contains(id) || change.learners().contains(id))
            .toList();
    return change.withWitnesses(witnesses);
  }

  private void request(SimNode<S> target, MembershipChange change) {
    simulation.trace().note("operator", "asks " + target.id() + " to apply " + change);
    target.requests().change(change);
  }

  /**
   * Asks the leader to make all nodes voters.
   *
   * @return whether all nodes are voters already
   */
  boolean makeAllVoters() {
    if (areAllVoters()) {
      return true;
    }
    MembershipChange change = withWitnesses(nextTowards(allNodes()));
    simulation.nodes().stream()
        .filter(SimNode::isLeader)
        .forEach(leader -> request(leader, change));
    return false;
  }

  /** Returns whether all nodes are voters, and none of them has a blank disk. */
  boolean areAllVoters() {
    Membership current = simulation.membership().membership();
    return !current.isJoint()
        && current.voters().equals(allNodes())
        && DiskLoss.blank(simulation).isEmpty();
  }

  private SortedSet<NodeId> allNodes() {
    return simulation.nodes().stream()
        .map(SimNode::id)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the next change towards a membership in which all nodes are voters. Nodes that aren't voters yet and nodes
   * that have lost their disks become learners first.
   */
  private MembershipChange nextTowards(SortedSet<NodeId> all) {
    Membership current = simulation.membership().membership();
    SortedSet<NodeId> voters = new TreeSet<>(current.voters());
    voters.removeAll(DiskLoss.blank(simulation));
    SortedSet<NodeId> learners = new TreeSet<>(all);
    learners.removeAll(voters);
    boolean ready =
        voters.equals(current.voters())
            && learners.equals(current.learners())
            && DiskLoss.blank(simulation).isEmpty();
    if (ready) {
      return new MembershipChange(Optional.empty(), all, new TreeSet<>(), false);
    }
    // In runs with witnesses, let the learners become voters automatically. Otherwise, the share of
    // witnesses among the voters could be too high.
    SortedSet<NodeId> promotable =
        simulation.swarm().witnesses > 0 ? learners : Collections.emptySortedSet();
    return new MembershipChange(Optional.empty(), voters, learners, promotable, false);
  }
}
