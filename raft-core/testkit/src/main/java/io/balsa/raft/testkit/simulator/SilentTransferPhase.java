package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Isolates a follower while it receives a snapshot. The follower must still take a snapshot of its own on request.
 * Random faults rarely test this: they end early, and the leader's next transfer then replaces the silent one.
 */
final class SilentTransferPhase<S extends StateMachine<?>> {
  private static final int STEP_ELECTIONS = 20;

  /** A silent transfer may block snapshots for a minute. The rest allows for a slow clock, and for writing the snapshot. */
  private static final long BLOCKED_NANOS_MAX = 90 * World.SECOND;

  private final Simulation<S> simulation;
  private final Consumer<SimNode<S>> write;

  SilentTransferPhase(Simulation<S> simulation, Consumer<SimNode<S>> write) {
    this.simulation = simulation;
    this.write = write;
  }

  void run() {
    List<SimNode<S>> nodes = simulation.nodes();
    if (nodes.size() >= 3 && nodes.stream().noneMatch(SimNode::isWitness)) {
      nodes.stream().filter(node -> !node.isLeader()).findFirst().ifPresent(this::interrupt);
    }
  }

  private void interrupt(SimNode<S> follower) {
    isolate(follower);
    if (awaitCompactionAheadOf(follower) && isolateDuringTransfer(follower)) {
      CompletableFuture<Long> taken = follower.raftNode().takeSnapshot();
      if (!simulation.world().await(taken, BLOCKED_NANOS_MAX) || taken.isCompletedExceptionally()) {
        throw new PropertyViolation(
            "SnapshotOnRequest",
            follower.id() + " takes no snapshot after an incoming transfer has gone silent");
      }
    }
    simulation.network().healAll();
  }

  private boolean awaitCompactionAheadOf(SimNode<S> follower) {
    BooleanSupplier needsSnapshot =
        () -> {
          for (SimNode<S> node : simulation.nodes()) {
            if (node.isLeader()) {
              write.accept(node);
              node.takeSnapshot();
              return node.durableLog().base().last().index() > follower.cache().lastIndex();
            }
          }
          return false;
        };
    return simulation.await(needsSnapshot, stepNanos());
  }

  /** Reconnects the follower until it responds to a chunk. Returns false if it doesn't respond in time. */
  private boolean isolateDuringTransfer(SimNode<S> follower) {
    simulation.network().healAll();
    boolean hasResponded =
        simulation.world().await(simulation.sent().nextChunkResponse(follower.id()), stepNanos());
    isolate(follower);
    return hasResponded;
  }

  private void isolate(SimNode<S> node) {
    simulation.trace().note(node.id().value(), "is isolated");
    for (SimNode<S> other : simulation.nodes()) {
      simulation.network().cut(List.of(node.linkTo(other), other.linkTo(node)), World.FOREVER);
    }
  }

  private long stepNanos() {
    return STEP_ELECTIONS * simulation.swarm().electionNanos;
  }
}
