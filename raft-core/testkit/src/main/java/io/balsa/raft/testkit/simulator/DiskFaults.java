package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.World;

/** Makes disks stall, slow down, fill up or fail. */
final class DiskFaults<S extends StateMachine<?>> {
  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;

  DiskFaults(Simulation<S> simulation, FaultPhase<S> phase) {
    this.simulation = simulation;
    this.phase = phase;
  }

  /** Stalls the next write, before or after its data has become durable. */
  void stall() {
    stall(phase.interestingNode());
  }

  private void stall(SimNode<S> node) {
    phase.start(Coverage.DISK_STALL, "the disk of " + node.id() + " stalls");
    long nanos = phase.between(50, 4_000);
    node.disk().stall(nanos);
    if (node.isRunning() && phase.random().nextBoolean()) {
      node.process().stall("balsa-log", nanos);
    }
  }

  /** Stalls the disk of a leader that has something to write. */
  void stallLeader() {
    phase.withLeader(leader -> {
      stall(leader);
      phase.newClient().write(leader);
    });
  }

  /** Temporarily makes flushes 10 to 100 times slower. */
  void slowDown() {
    SimNode<S> node = phase.interestingNode();
    phase.start(Coverage.DISK_SLOW, "the disk of " + node.id() + " is slow");
    // Simulates the slowness with repeated stalls, which, unlike a long flush, end as soon as the
    // node is healed.
    long flushNanos =
        Math.max(5 * World.MILLI, simulation.swarm().writeNanos * phase.random().nextInt(10, 100));
    phase.repeat(
        (int) (1 + phase.between(500, 5_000) / flushNanos),
        flushNanos,
        () -> node.disk().stall(flushNanos));
  }

  /** Fills a disk for a while. Its node must wait for space and then continue. */
  void fill() {
    SimNode<S> node = phase.interestingNode();
    phase.start(Coverage.DISK_FULL, "the disk of " + node.id() + " is full");
    node.disk().fill(phase.between(100, 5_000));
  }

  /** Makes one of the next calls of a disk fail. Its node may stop. */
  void fail() {
    phase.interestingNode().disk().failCall(1 + phase.random().nextInt(30));
  }
}
