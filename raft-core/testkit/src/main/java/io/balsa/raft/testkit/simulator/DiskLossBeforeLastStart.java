package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A fault scenario for groups that a majority has started: a voter loses its disk before the last initial voters have
 * started for the first time.
 *
 * <ol>
 *   <li>Some voters are cut off and miss entries that the other voters commit.
 *   <li>One of these other voters loses its disk. This node and the late voters, all with blank disks, reach only each
 *       other. They are a minority of the initial voters, so none of them may participate.
 *   <li>The nodes with blank disks reach the voters that miss the committed entries. Together, they are a majority. If
 *       the nodes with blank disks voted, they would elect a leader that lacks committed entries.
 * </ol>
 */
final class DiskLossBeforeLastStart<S extends StateMachine<?>> {
  /** The durations of the steps, in election timeouts. A blank voter waits for others for three election timeouts. */
  private static final int COMMIT_ELECTIONS = 2;

  private static final int BLANK_ELECTIONS = 6;
  private static final int MAJORITY_ELECTIONS = 6;
  private static final int CHECKS_MAX = 20;

  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;
  private final NetworkFaults<S> network;
  private final DiskLoss<S> diskLoss;

  /** The voters that haven't started yet, those that miss the committed entries, and the one that loses its disk. */
  private record Roles<S extends StateMachine<?>>(
      List<NodeId> late, List<NodeId> lagging, SimNode<S> loser) {

    List<NodeId> blank() {
      List<NodeId> blank = new ArrayList<>(late);
      blank.add(loser.id());
      return blank;
    }

    List<NodeId> majority() {
      List<NodeId> majority = blank();
      majority.addAll(lagging);
      return majority;
    }
  }

  DiskLossBeforeLastStart(Simulation<S> simulation, FaultPhase<S> phase, NetworkFaults<S> network) {
    this.simulation = simulation;
    this.phase = phase;
    this.network = network;
    this.diskLoss = new DiskLoss<>(simulation);
  }

  /** Starts the scenario once the group has a leader. Does nothing if all voters have started by then. */
  void begin() {
    begin(CHECKS_MAX);
  }

  private void begin(int checksLeft) {
    Optional<Roles<S>> roles = roles();
    if (roles.isPresent()) {
      missEntries(roles.get());
    } else if (checksLeft > 0) {
      phase.later(simulation.swarm().electionNanos / 2, () -> begin(checksLeft - 1));
    }
  }

  private void missEntries(Roles<S> roles) {
    phase.start(
        Coverage.DISK_LOST_BEFORE_LAST_START,
        roles.loser().id() + " will lose its disk before the start of " + roles.late());
    long election = simulation.swarm().electionNanos;
    network.cutOff(roles.late(), COMMIT_ELECTIONS * election);
    network.cutOff(roles.lagging(), (COMMIT_ELECTIONS + BLANK_ELECTIONS) * election);
    phase.later(COMMIT_ELECTIONS * election, () -> loseDisk(roles));
  }

  /**
   * Returns empty unless the number of nodes is odd. The nodes that commit entries must be a majority. The late voters,
   * the lagging voters and the node that loses its disk must be a majority, too, and only this node belongs to both.
   */
  private Optional<Roles<S>> roles() {
    Membership initial = simulation.initial();
    List<NodeId> late = new ArrayList<>();
    List<NodeId> others = new ArrayList<>();
    Optional<SimNode<S>> leader = phase.nodes().stream().filter(SimNode::isLeader).findFirst();
    for (SimNode<S> node : phase.nodes()) {
      boolean isOther = leader.isPresent() && node != leader.get();
      if (initial.voters().contains(node.id()) && isOther) {
        (node.isRunning() ? others : late).add(node.id());
      }
    }
    int voters = initial.voters().size();
    int lagging = voters / 2 - late.size();
    if (leader.isEmpty() || late.isEmpty() || lagging < 1 || voters % 2 == 0) {
      return Optional.empty();
    }
    List<NodeId> shuffled = phase.shuffled(others);
    return Optional.of(
        new Roles<>(late, shuffled.subList(0, lagging), simulation.get(shuffled.get(lagging))));
  }

  private void loseDisk(Roles<S> roles) {
    long election = simulation.swarm().electionNanos;
    if (roles.loser().isRunning()) {
      roles.loser().crash("");
    }
    if (diskLoss.lose(roles.loser())) {
      network.cutOff(roles.blank(), BLANK_ELECTIONS * election);
      roles.blank().forEach(node -> simulation.get(node).restart());
      phase.later(
          BLANK_ELECTIONS * election,
          () -> network.cutOff(roles.majority(), MAJORITY_ELECTIONS * election));
    } else {
      roles.loser().restart();
    }
  }
}
