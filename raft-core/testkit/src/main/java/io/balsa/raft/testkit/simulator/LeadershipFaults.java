package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.World;

/** Requests leadership transfers to random targets, including invalid ones. */
final class LeadershipFaults<S extends StateMachine<?>> {
  private static final long STORM_EVERY_NANOS = 50 * World.MILLI;

  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;

  LeadershipFaults(Simulation<S> simulation, FaultPhase<S> phase) {
    this.simulation = simulation;
    this.phase = phase;
  }

  void transfer() {
    SimNode<S> target = phase.anyNode();
    phase.nodes().stream().filter(SimNode::isLeader).forEach(leader -> transfer(leader, target));
  }

  private void transfer(SimNode<S> leader, SimNode<S> target) {
    NodeId id = target.id();
    simulation.reached(Coverage.TRANSFER);
    if (!target.isRunning()) {
      simulation.reached(Coverage.TRANSFER_TO_STOPPED_NODE);
    }
    if (id.equals(leader.id())) {
      simulation.reached(Coverage.TRANSFER_TO_SELF);
    }
    if (leader.status().membership().membership().learners().contains(id)) {
      simulation.reached(Coverage.TRANSFER_TO_LEARNER);
    }
    leader.transferLeadership(id);
  }

  void storm() {
    phase.start(Coverage.TRANSFER_STORM, "a storm of leadership transfers begins");
    phase.repeat(10 + phase.random().nextInt(40), STORM_EVERY_NANOS, this::transfer);
  }
}
