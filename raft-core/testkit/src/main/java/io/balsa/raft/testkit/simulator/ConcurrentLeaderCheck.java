package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.StateMachine;
import java.util.Comparator;
import java.util.List;

/**
 * Tests reads while two nodes consider themselves leaders. Regular clients rarely read during the short time in which
 * there are two leaders. The check writes through the new leader and reads from the old leader. A read must not return
 * a state that lacks a completed write.
 */
final class ConcurrentLeaderCheck<S extends StateMachine<?>> {
  private static final int CHECKS = 200;
  private static final int LEASE_READS = 4;

  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;
  private final SimClient<S> writer;
  private final SimClient<S> reader;

  ConcurrentLeaderCheck(Simulation<S> simulation, FaultPhase<S> phase) {
    this.simulation = simulation;
    this.phase = phase;
    this.writer = phase.newClient();
    this.reader = phase.newClient();
  }

  /** Checks repeatedly during the next four election timeouts. */
  void watch() {
    phase.repeat(CHECKS, simulation.swarm().electionNanos * 4 / CHECKS, this::check);
    if (simulation.swarm().leases()) {
      phase.nodes().stream().filter(SimNode::isLeader).forEach(this::readUntilLeaseEnds);
    }
  }

  /**
   * Repeats lease reads on the leader around the end of its lease. If the leader is cut off, the first read without a lease
   * hangs, which ends the series.
   */
  private void readUntilLeaseEnds(SimNode<S> leader) {
    long electionNanos = simulation.swarm().electionNanos;
    SimClient<S> client = phase.newClient();
    phase.later(
        electionNanos / 2 + phase.random().nextLong(electionNanos / 4),
        () ->
            phase.repeat(
                LEASE_READS,
                electionNanos / 8,
                () -> {
                  if (leader.isLeader() && !client.isBusy()) {
                    client.read(leader, true);
                  }
                }));
  }

  private void check() {
    List<SimNode<S>> leaders =
        simulation.nodes().stream()
            .filter(node -> node.isLeader() && !node.isPaused())
            .sorted(Comparator.comparingLong(node -> node.status().term()))
            .toList();
    if (leaders.size() > 1) {
      simulation.reached(Coverage.CONCURRENT_LEADERS);
      if (!writer.isBusy()) {
        writer.write(leaders.get(leaders.size() - 1));
      }
      if (!reader.isBusy()) {
        reader.read(leaders.get(0), simulation.swarm().leases());
      }
    }
  }
}
