package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.protocol.quorum.JointQuorum;
import io.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Replaces the disks of crashed nodes with blank ones. A node with a blank disk keeps its name, but must neither vote
 * nor acknowledge entries until a leader readmits it as a learner. A disk is therefore replaced only if the remaining
 * nodes form a quorum in every membership that may be in force. At least one initial voter always keeps its disk. If
 * all initial voters had blank disks, none would know that the cluster already exists, and they would bootstrap a
 * second one. In runs in which a majority of the initial voters can bootstrap the cluster, fewer than a majority of
 * them may have blank disks at any time. In runs with witnesses, only witnesses lose their disks, because a single data
 * member may have the only copy of a committed command.
 */
final class DiskLoss<S extends StateMachine<?>> {
  private final Simulation<S> simulation;

  DiskLoss(Simulation<S> simulation) {
    this.simulation = simulation;
  }

  /**
   * Replaces the disk of a stopped node.
   *
   * @return whether the disk was replaced; false if the cluster might not tolerate the loss
   */
  boolean lose(SimNode<S> node) {

    boolean mayHaveOnlyCopy = simulation.swarm().witnesses > 0 && !node.isWitness();
    if (!node.isDown()
        || mayHaveOnlyCopy
        || simulation.application().hasGroups()
        || !isExpendable(node.id())) {
      return false;
    }
    simulation.trace().note(node.id().value(), "loses its disk");
    simulation.reached(Coverage.DISK_LOST);
    node.loseDisk();
    return true;
  }

  private boolean isExpendable(NodeId node) {
    Set<NodeId> lost = new TreeSet<>(blank(simulation));
    lost.add(node);
    List<Membership> memberships = simulation.memberships().all();
    // The disk may be lost only if other nodes still know that the cluster exists. A promotable
    // learner must keep its disk, because it can become a voter at any time.
    boolean isKnownToExist =
        simulation.swarm().majorityStarts
            ? isKnownToMost(node)
            : !lost.containsAll(simulation.initial().voters());
    return isKnownToExist
        && memberships.stream().anyMatch(membership -> membership.contains(node))
        && memberships.stream().noneMatch(membership -> membership.promotable().contains(node))
        && memberships.stream()
            .map(JointQuorum::new)
            .allMatch(quorum -> quorum.isMetBy(voter -> !lost.contains(voter)));
  }

  /** Returns whether enough other initial voters know of the cluster to prevent the bootstrap of a second one. */
  private boolean isKnownToMost(NodeId node) {
    Set<NodeId> inTermZero = new TreeSet<>(Set.of(node));
    for (SimNode<S> other : simulation.nodes()) {
      if (other.durableLog().hardState().term() == 0) {
        inTermZero.add(other.id());
      }
    }
    return !new JointQuorum(simulation.initial()).isMetBy(inTermZero::contains);
  }

  /**
   * Returns the nodes that don't participate because their disks are blank, including nodes that were never members.
   */
  static Set<NodeId> blank(Simulation<?> simulation) {
    Set<NodeId> blank = new TreeSet<>();
    for (SimNode<?> node : simulation.nodes()) {
      Participation participation = node.status().participation();
      if (node.hasBlankDisk() || participation == Participation.BLANK) {
        blank.add(node.id());
      }
    }
    return blank;
  }
}
