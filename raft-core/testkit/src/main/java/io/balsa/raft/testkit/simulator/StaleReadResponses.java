package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.World;

/**
 * A fault scenario: a restarted node starts a read, and then receives responses to reads from before its restart. The
 * read indexes in these responses are outdated, so a read that accepted one of them could miss a newer write.
 */
final class StaleReadResponses<S extends StateMachine<?>> {
  private static final int CHECKS_MAX = 100;

  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;
  private final SimClient<S> reader;
  private final SimClient<S> writer;

  StaleReadResponses(Simulation<S> simulation, FaultPhase<S> phase) {
    this.simulation = simulation;
    this.phase = phase;
    this.reader = phase.newClient();
    this.writer = phase.newClient();
  }

  void begin() {
    SimNode<S> node = phase.anyNode();
    if (node.isRunning() && !node.isLeader() && !reader.isBusy()) {
      reader.read(node, false);
      phase.later(phase.random().nextLong(simulation.swarm().electionNanos), () -> crash(node));
    }
  }

  private void crash(SimNode<S> node) {
    if (node.isRunning()) {
      phase.note(node.id() + " crashes; responses to its reads will be replayed");
      node.crash("");
      simulation.nodes().stream()
          .filter(other -> other.isLeader() && !writer.isBusy())
          .findFirst()
          .ifPresent(writer::write);
      phase.later(
          phase.random().nextLong(2 * simulation.swarm().electionNanos),
          () -> {
            node.restart();
            readWhenLeaderIsKnown(node, CHECKS_MAX);
          });
    }
  }

  /** Starts a read as soon as the node knows its leader. */
  private void readWhenLeaderIsKnown(SimNode<S> node, int checksLeft) {
    if (node.isRunning() && node.status().leader().isPresent() && !reader.isBusy()) {
      reader.read(node, false);
      phase.later(World.MILLI / 4, () -> simulation.sent().replayReadResponses(node.id()));
    } else if (checksLeft > 0) {
      phase.later(
          simulation.swarm().electionNanos / CHECKS_MAX,
          () -> readWhenLeaderIsKnown(node, checksLeft - 1));
    }
  }
}
