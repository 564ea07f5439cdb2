package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.quorum.JointQuorum;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** Chooses and heals a set of nodes that is just large enough to make progress. */
final class HealthyMajority<S extends StateMachine<?>> {
  private final Simulation<S> simulation;
  private final SplittableRandom random;

  HealthyMajority(Simulation<S> simulation) {
    this.simulation = simulation;
    this.random = simulation.world().random("majority");
  }

  /** In some runs, cuts a node off until the faults end, so that the majority may depend on a node that is far behind. */
  void scheduleLongOutage(long faultNanos) {
    if (simulation.swarm().longOutage) {
      List<SimNode<S>> witnesses = simulation.nodes().stream().filter(SimNode::isWitness).toList();
      List<SimNode<S>> candidates = witnesses.isEmpty() ? simulation.nodes() : witnesses;
      SimNode<S> node = candidates.get(random.nextInt(candidates.size()));
      List<Link> links = simulation.nodes().stream().map(other -> other.linkTo(node)).toList();
      long startNanos = random.nextLong(1 + faultNanos / 2);
      simulation
          .world()
          .after(
              startNanos,
              () -> {
                simulation.trace().note(node.id().value(), "receives nothing until the faults end");
                simulation.network().cut(links, World.FOREVER);
              });
    }
  }

  /**
   * Ends all faults of a random majority of the nodes. The other nodes keep their faults and are cut off from the
   * majority, in one direction or in both.
   */
  List<SimNode<S>> heal() {
    settle();
    List<SimNode<S>> shuffled = new ArrayList<>(simulation.nodes());
    for (int i = shuffled.size() - 1; i > 0; i--) {
      shuffled.set(i, shuffled.set(random.nextInt(i + 1), shuffled.get(i)));
    }
    int size = quorumSize(shuffled);
    while (size < shuffled.size() && !canElect(shuffled.subList(0, size))) {
      size++;
    }
    List<SimNode<S>> majority = shuffled.subList(0, size);
    List<SimNode<S>> minority = shuffled.subList(majority.size(), shuffled.size());
    simulation
        .trace()
        .note(
            "*",
            "heal a majority: "
                + majority.stream().map(node -> node.id().value()).sorted().toList());
    simulation.network().healAll();
    boolean cutInbound = random.nextInt(3) > 0;
    boolean cutOutbound = !cutInbound || random.nextBoolean();
    for (SimNode<S> outside : minority) {
      for (SimNode<S> inside : majority) {
        if (cutInbound) {
          simulation.network().cut(List.of(inside.linkTo(outside)), World.FOREVER);
        }
        if (cutOutbound) {
          simulation.network().cut(List.of(outside.linkTo(inside)), World.FOREVER);
        }
      }
    }
    majority.forEach(SimNode::heal);
    if (simulation.swarm().longOutage) {
      majority.stream().filter(SimNode::isLeader).forEach(this::changeEndpoint);
    }
    return majority;
  }

  /**
   * Changes a voter's endpoint, like an operator who doesn't wait until the group has recovered. This membership change leaves
   * the quorums as they are.
   */
  private void changeEndpoint(SimNode<S> leader) {
    MembershipEntry current = leader.status().membership();
    NodeId moved = current.membership().voters().first();
    leader
        .requests()
        .change(
            MembershipChange.keepingMembers(current.id(), current.membership())
                .withEndpoints(Map.of(moved, "moved")));
  }

  /**
   * Waits until no node is starting or stopping. The choice of the majority depends on the nodes' logs, and only a restart shows
   * what a crash has left of a log.
   */
  private void settle() {
    BooleanSupplier isSettled =
        () -> {
          simulation.nodes().stream().filter(node -> !node.isSettled()).forEach(SimNode::heal);
          return simulation.nodes().stream().allMatch(SimNode::isSettled);
        };
    if (!simulation.await(isSettled, 10 * simulation.swarm().electionNanos)) {
      throw new PropertyViolation(
          "Progress", "a node without faults doesn't finish its start or stop");
    }
  }

  /**
   * Returns whether one of the nodes can win an election. A majority isn't always enough: the node with the most
   * complete log may be a learner or a witness. Such a node never becomes a candidate, but the other nodes may still
   * need its vote. Nodes with blank disks don't vote.
   */
  boolean canElect(List<SimNode<S>> nodes) {
    Set<NodeId> blank = DiskLoss.blank(simulation);
    return nodes.stream()
        .filter(node -> membershipOf(node).isVoter(node.id()) && !node.isWitness())
        .anyMatch(candidate ->
            new JointQuorum(membershipOf(candidate))
                .isMetBy(voter ->
                    nodes.stream()
                        .filter(node -> node.id().equals(voter))
                        .filter(node -> !blank.contains(node.id()))
                        .anyMatch(node -> wouldVote(node, logOf(candidate).last()))));
  }

  private boolean wouldVote(SimNode<S> node, EntryId last) {
    EntryId lostThrough = node.durableLog().hardState().lostThrough();
    return last.compareTo(logOf(node).last()) >= 0 && last.compareTo(lostThrough) >= 0;
  }

  private static Membership membershipOf(SimNode<?> node) {
    LogImage log = logOf(node);
    return log.membershipAt(log.lastIndex()).membership();
  }

  private static LogImage logOf(SimNode<?> node) {
    return node.isRunning() ? node.cache() : node.durableLog();
  }

  /**
   * Returns the length of the shortest prefix of the list that contains a quorum of every membership that may be in
   * force.
   */
  private int quorumSize(List<SimNode<S>> shuffled) {
    List<Membership> memberships = simulation.memberships().all();
    Set<NodeId> first = new TreeSet<>();
    Set<NodeId> blank = DiskLoss.blank(simulation);
    int size = 0;
    // Add nodes until they form a quorum. Before the first election, this may take all nodes,
    // because most may still have empty disks and don't count.
    while (size < shuffled.size()
        && !memberships.stream().allMatch(membership -> isQuorum(membership, first, blank))) {
      NodeId next = shuffled.get(size++).id();
      if (!blank.contains(next)) {
        first.add(next);
      }
    }
    return size;
  }

  /**
   * Returns whether the nodes form a quorum, even if all promotable learners among the other nodes become voters. If
   * learners among the given nodes become voters, the nodes still form a quorum.
   */
  private static boolean isQuorum(Membership membership, Set<NodeId> nodes, Set<NodeId> blank) {
    SortedSet<NodeId> voters = new TreeSet<>(membership.voters());
    membership.promotable().stream()
        .filter(learner -> !nodes.contains(learner) && !blank.contains(learner))
        .forEach(voters::add);
    return new JointQuorum(membership).isMetBy(nodes::contains)
        && new JointQuorum(Membership.ofVoters(voters)).isMetBy(nodes::contains);
  }
}
