package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.SimNetwork;
import java.util.List;

/**
 * A fault scenario: leadership is transferred while a follower waits for the outcome of its client's write. The
 * leader's response is late or lost, and the proposal is delivered to the former leader again.
 */
final class TransferWithPendingProposal<S extends StateMachine<?>> {
  private static final int DELAYS_MAX = 6;

  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;
  private final SimClient<S> writer;

  TransferWithPendingProposal(Simulation<S> simulation, FaultPhase<S> phase) {
    this.simulation = simulation;
    this.phase = phase;
    this.writer = phase.newClient();
  }

  void begin() {
    if (!writer.isBusy()) {
      phase.nodes().stream().filter(SimNode::isLeader).findFirst().ifPresent(this::begin);
    }
  }

  private void begin(SimNode<S> leader) {
    List<SimNode<S>> followers =
        phase.nodes().stream().filter(node -> node != leader && node.isRunning()).toList();
    if (followers.isEmpty()) {
      return;
    }
    int at = phase.random().nextInt(followers.size());
    SimNode<S> follower = followers.get(at);
    SimNode<S> target = followers.get((at + 1) % followers.size());
    phase.note(
        leader.id()
            + " transfers leadership to "
            + target.id()
            + " while the proposal of "
            + follower.id()
            + " is pending");
    long electionNanos = simulation.swarm().electionNanos;
    long backAfter = electionNanos / 8 + phase.random().nextLong(electionNanos / 2);
    disturb(leader.linkTo(follower), backAfter);
    writer.write(follower);
    phase.later(
        phase.random().nextLong(DELAYS_MAX * simulation.swarm().delayNanos),
        () -> leader.transferLeadership(target.id()));
    phase.later(backAfter + 1, () -> simulation.sent().replayProposal(follower.linkTo(leader)));
  }

  private void disturb(Link answers, long nanos) {
    SimNetwork network = simulation.network();
    if (phase.random().nextBoolean()) {
      network.cut(List.of(answers), nanos);
    } else {
      network.delay(answers, nanos, nanos);
    }
  }
}
