package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Fault scenarios in which the followers could elect a new leader while the old leader is cut off and still holds a
 * lease. Most of these scenarios also tell the followers that the leader has failed, so that only
 * {@code LeaderStickiness} prevents an election.
 */
final class LeaseFaults<S extends StateMachine<?>> {
  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;

  private final NetworkFaults<S> network;
  private final ConcurrentLeaderCheck<S> rivals;

  LeaseFaults(
      Simulation<S> simulation,
      FaultPhase<S> phase,
      NetworkFaults<S> network,
      ConcurrentLeaderCheck<S> rivals) {
    this.simulation = simulation;
    this.phase = phase;
    this.network = network;
    this.rivals = rivals;
  }

  List<Runnable> kinds() {
    List<Runnable> kinds =
        new ArrayList<>(
            List.of(
                this::reset,
                this::keepMinority,
                this::delayResponses,
                this::restartFollowers,
                this::transferAndCut));
    if (simulation.swarm().has(FaultKind.DRIFTS)) {
      kinds.add(() -> driftApart(this::reset));
      kinds.add(() -> driftApart(this::keepMinority));
    }
    return kinds;
  }

  private Optional<SimNode<S>> leader() {
    return simulation.nodes().stream().filter(SimNode::isLeader).findFirst();
  }

  private List<SimNode<S>> allBut(SimNode<S> one) {
    return simulation.nodes().stream().filter(node -> node != one && node.isRunning()).toList();
  }

  /** Isolates the leader and tells the other nodes that the leader's process has ended. */
  private void reset() {
    leader()
        .ifPresent(leader -> {
          simulation.reached(Coverage.LEADER_RESET);
          network.isolate(leader.id());
          reportLeaderFailure(leader, allBut(leader));
        });
  }

  /**
   * Cuts off the leader from most of the other nodes, and tells these nodes that the leader's process has ended. The
   * leader and the nodes that it still reaches are a minority.
   */
  private void keepMinority() {
    leader()
        .ifPresent(leader -> {
          List<SimNode<S>> others = allBut(leader);
          int voters = leader.status().membership().membership().voters().size();
          int kept = Math.min(Math.max(0, (voters - 1) / 2 - 1), others.size());
          List<SimNode<S>> lost = others.subList(kept, others.size());
          simulation.reached(Coverage.LEADER_KEEPS_MINORITY);
          network.cutOff(lost.stream().map(SimNode::id).toList());
          reportLeaderFailure(leader, lost);
        });
  }

  /**
   * Delays all messages to the leader. While some responses are still in flight, blocks the leader's own messages and
   * tells the other nodes that the leader's process has ended.
   */
  private void delayResponses() {
    leader()
        .ifPresent(leader -> {
          long election = simulation.swarm().electionNanos;
          long late = election / 4 + phase.random().nextLong(election);
          simulation.reached(Coverage.DELAYED_RESPONSES);
          network.delayResponses(leader.id(), late);
          phase.later(
              late + phase.random().nextLong(election),
              () -> {
                network.mute(leader.id());
                reportLeaderFailure(leader, allBut(leader));
              });
        });
  }

  /**
   * Slows down the leader's clock and speeds up all other clocks as far as the drift bound permits, then injects the
   * given fault.
   */
  private void driftApart(Runnable then) {
    leader()
        .ifPresent(leader -> {
          simulation.reached(Coverage.DRIFTED_APART);
          leader.drift(-SwarmConfig.DRIFT_PPM_MAX);
          allBut(leader).forEach(node -> node.drift(SwarmConfig.DRIFT_PPM_MAX));
          phase.later(phase.random().nextLong(simulation.swarm().electionNanos), then);
        });
  }

  private void reportLeaderFailure(SimNode<S> leader, List<SimNode<S>> nodes) {
    nodes.forEach(node -> node.reportUnreachable(leader.id()));
    rivals.watch();
  }

  /**
   * Isolates the leader and restarts the followers, which must not elect a new leader before the old leader's lease
   * expires.
   */
  private void restartFollowers() {
    leader()
        .ifPresent(leader -> {
          simulation.reached(Coverage.FOLLOWERS_RESTARTED);
          network.isolate(leader.id());
          rivals.watch();
          for (SimNode<S> follower : allBut(leader)) {
            follower.crash("");
            phase.later(phase.between(1, 50), follower::restart);
          }
        });
  }

  /** Transfers leadership and then isolates the old leader. */
  private void transferAndCut() {
    leader()
        .ifPresent(leader -> {
          List<SimNode<S>> others = allBut(leader);
          if (!others.isEmpty()) {
            simulation.reached(Coverage.TRANSFER_AND_CUT);
            NodeId target = others.get(phase.random().nextInt(others.size())).id();
            leader.transferLeadership(target);
            phase.later(
                phase.random().nextLong(3 * simulation.swarm().delayNanos),
                () -> {
                  network.isolate(leader.id());
                  rivals.watch();
                });
          }
        });
  }
}
