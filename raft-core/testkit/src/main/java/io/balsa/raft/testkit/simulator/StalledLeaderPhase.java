package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Stops the state machine of a healthy group's leader. Another voter must take over, and must not hand the leadership back. */
final class StalledLeaderPhase<S extends StateMachine<?>> {
  private static final int HAND_OVER_ELECTIONS = 10;

  /**
   * The number of election timeouts for which the stalled node must not lead again. That is longer than a leader waits before it
   * hands over to a voter with a higher priority.
   */
  private static final int OBSERVED_ELECTIONS = 7;

  private final Simulation<S> simulation;
  private final Consumer<SimNode<S>> write;

  StalledLeaderPhase(Simulation<S> simulation, Consumer<SimNode<S>> write) {
    this.simulation = simulation;
    this.write = write;
  }

  void run() {
    simulation.world().sleep(simulation.network().emptyAt() - simulation.world().now());
    if (simulation.nodes().stream().filter(node -> !node.isWitness()).count() > 1) {
      simulation.nodes().stream().filter(SimNode::isLeader).findFirst().ifPresent(this::stall);
    }
  }

  private void stall(SimNode<S> leader) {
    long election = simulation.swarm().electionNanos;
    simulation.trace().note(leader.id().value(), "applies nothing until another voter leads");
    leader.process().stall("balsa-apply", (HAND_OVER_ELECTIONS + OBSERVED_ELECTIONS) * election);
    BooleanSupplier isReplaced =
        () -> {
          write.accept(leader);
          return !leader.isLeader() && simulation.nodes().stream().anyMatch(SimNode::isLeader);
        };
    if (!simulation.await(isReplaced, HAND_OVER_ELECTIONS * election)
        || simulation.await(leader::isLeader, OBSERVED_ELECTIONS * election)) {
      throw new PropertyViolation(
          "StalledLeaderHandsOver", leader.id() + " applies nothing, but no other voter leads");
    }
    leader.process().resume();
  }
}
