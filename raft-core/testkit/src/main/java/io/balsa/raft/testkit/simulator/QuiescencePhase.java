package io.balsa.raft.testkit.simulator;

import io.balsa.raft.ReadMode;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * The last phase of each run in which quiescence is enabled. Without faults and requests, the group must become
 * quiescent. Then a write, a restart or the loss of the leader wakes the group. The term may increase only if an
 * election is necessary. Afterwards, the group must become quiescent again.
 */
final class QuiescencePhase<S extends StateMachine<?>> {
  /** The number of election timeouts that a step may take, in addition to the idle period before quiescence. */
  private static final int ELECTIONS = 10;

  private final Simulation<S> simulation;
  private final SimWorkload<S> subject;
  private final SplittableRandom random;
  private final long lateNanos;

  /** @param lateNanos how long messages from the fault phase may still delay new messages */
  QuiescencePhase(
      Simulation<S> simulation, SimWorkload<S> subject, SplittableRandom random, long lateNanos) {
    this.simulation = simulation;
    this.subject = subject;
    this.random = random;
    this.lateNanos = lateNanos;
  }

  void run() {
    // Messages from the fault phase may arrive late and would wake quiescent nodes.
    simulation.world().sleep(simulation.network().emptyAt() - simulation.world().now());
    awaitQuiescence();
    long term = simulation.highestTerm();
    SimNode<S> leader =
        simulation.nodes().stream().filter(SimNode::isLeader).findFirst().orElseThrow();
    SimNode<S> any = simulation.nodes().get(random.nextInt(simulation.nodes().size()));
    if (!any.isWitness() && random.nextInt(4) == 0) {
      readBehindBlockedQuery(any);
    }
    boolean needsElection = false;
    switch (random.nextInt(3)) {
      case 0 -> write(any.isWitness() ? leader : any);
      case 1 -> {
        // A cluster of two nodes loses its quorum if either node crashes.
        needsElection = any == leader || simulation.nodes().size() == 2;
        restart(any);
      }
      default -> {
        needsElection = simulation.nodes().size() > 2;
        if (needsElection) {
          crashLeader(leader);
        }
      }
    }
    awaitQuiescence();
    if (!needsElection && simulation.highestTerm() != term) {
      throw new PropertyViolation("Quiescence", "the leader changed when its group woke up");
    }
  }

  private void write(SimNode<S> node) {
    long before = simulation.count(Coverage.WRITE_COMMITTED);
    SimClient<S> client = new SimClient<>(simulation, subject, random.split());
    client.stop();
    client.write(node);
    await(
        () -> simulation.count(Coverage.WRITE_COMMITTED) > before,
        "a quiescent group doesn't acknowledge a write");
  }

  /** Checks that a read behind a blocked query times out, although a quiescent group runs no timers of its own. */
  private void readBehindBlockedQuery(SimNode<S> node) {
    simulation.world().sleep(2 * electionNanos()); // The last timer writes the commit hint.
    long timeout = simulation.swarm().raft.readTimeoutNanos() * 5 / 4 + electionNanos();
    CompletableFuture<Void> gate = new CompletableFuture<>();
    var _ =
        node.raftNode()
            .query(ReadMode.LOCAL, () -> node.process().await(gate, Duration.ofNanos(2 * timeout)));
    CompletableFuture<?> read = node.raftNode().query(ReadMode.LOCAL, () -> true);
    if (!simulation.await(read::isDone, timeout)) {
      throw new PropertyViolation(
          "CallsTimeOut", "a local read of the quiescent " + node.id() + " doesn't time out");
    }
    gate.complete(null);
    await(() -> node.raftNode().status().stall().isEmpty(), "a stall outlasts its cause");
  }

  private void restart(SimNode<S> node) {
    node.crash("to wake the others");
    simulation.world().sleep(random.nextLong(3 * electionNanos()));
    node.restart();
  }

  /**
   * Crashes the leader of an idle group. Without requests, the other nodes can detect the failure only by the missing
   * heartbeats of the leader's host.
   */
  private void crashLeader(SimNode<S> leader) {
    leader.crash("to wake the others");
    await(
        () -> simulation.nodes().stream().anyMatch(SimNode::isLeader),
        "a quiescent group doesn't detect the failure of its leader");
    leader.restart();
  }

  private void awaitQuiescence() {
    await(
        () ->
            simulation.nodes().stream()
                .allMatch(node -> node.isRunning() && node.status().quiescent()),
        "an idle cluster doesn't become quiescent");
  }

  private void await(BooleanSupplier condition, String violation) {
    long timeout =
        simulation.swarm().quiesceAfterNanos * 5 / 4
            + elections() * electionNanos() * 5 / 4
            + lateNanos;
    if (!simulation.await(condition, timeout)) {
      throw new PropertyViolation("Quiescence", violation);
    }
  }

  /**
   * Returns how many election timeouts a step may take. With priorities, that is longer, because a group becomes quiescent only
   * once the voter with the highest priority leads.
   */
  private int elections() {
    return simulation.swarm().priorities ? Run.PRIORITY_ELECTIONS : ELECTIONS;
  }

  private long electionNanos() {
    return simulation.swarm().electionNanos;
  }
}
