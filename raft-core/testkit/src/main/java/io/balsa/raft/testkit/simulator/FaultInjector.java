package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Injects random faults of the kinds that are enabled in the run, and heals each fault after a while. */
final class FaultInjector<S extends StateMachine<?>> {
  private static final int BURST_CALLS_MAX = 8;

  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;
  private final ProcessFaults<S> process;
  private final DiskLossBeforeLastStart<S> diskLossBeforeLastStart;
  private final List<Runnable> kinds = new ArrayList<>();

  FaultInjector(Simulation<S> simulation, SimWorkload<S> subject, SplittableRandom random) {
    this.simulation = simulation;
    this.phase = new FaultPhase<>(simulation, subject, random);
    this.process = new ProcessFaults<>(simulation, phase);
    NetworkFaults<S> network = new NetworkFaults<>(simulation, phase);
    this.diskLossBeforeLastStart = new DiskLossBeforeLastStart<>(simulation, phase, network);
    DiskFaults<S> disk = new DiskFaults<>(simulation, phase);
    ConcurrentLeaderCheck<S> rivals = new ConcurrentLeaderCheck<>(simulation, phase);
    LeadershipFaults<S> leadership = new LeadershipFaults<>(simulation, phase);
    addProcess();
    addNetwork(network);
    if (simulation.swarm().churn) {
      addIfOn(FaultKind.LOST_DISKS, new DemotedVoterDiskLoss<>(simulation, phase, network)::begin);
    }
    addIfOn(FaultKind.REPLAYS, new StaleReadResponses<>(simulation, phase)::begin);
    addIfOn(FaultKind.CLOCK_JUMPS, () -> process.replaceIsolatedLeader(network, rivals));
    addIfOn(FaultKind.DISK_STALLS, disk::stall, disk::stallLeader);
    addIfOn(FaultKind.SLOW_DISKS, disk::slowDown);
    addIfOn(FaultKind.DISK_ERRORS, disk::fail);
    addIfOn(FaultKind.FULL_DISKS, disk::fill);
    if (simulation.swarm().leases()) {
      kinds.addAll(new LeaseFaults<>(simulation, phase, network, rivals).kinds());
    }
    addIfOn(
        FaultKind.TRANSFERS,
        leadership::transfer,
        new TransferWithPendingProposal<>(simulation, phase)::begin);
    addIfOn(FaultKind.TRANSFER_STORMS, leadership::storm);
    addIfOn(
        FaultKind.LAGGING_NODES,
        () -> phase.withLeader(leader -> network.leaveBehind(leadership::transfer)),
        () -> phase.withLeader(leader -> network.leaveBehind(leader::stop)));
    if (simulation.swarm().quiesceAfterNanos > 0) {
      kinds.add(this::pauseClients);
      kinds.add(this::pauseClients);
    }
  }

  private void addProcess() {
    addIfOn(
        FaultKind.CRASHES,
        process::crashOne,
        process::crashWriter,
        process::crashWithinWrite,
        process::crashAll);
    addIfOn(FaultKind.CRASH_POINTS, process::armCrashPoints, process::armCrashPoints);
    addIfOn(FaultKind.CRASH_LOOPS, process::crashInLoop);
    addIfOn(FaultKind.LOST_DISKS, process::crashAndLoseDisk);
    addIfOn(FaultKind.PAUSES, process::pauseOne);
    addIfOn(FaultKind.STROBES, process::strobe);
    addIfOn(FaultKind.STALLED_PARTS, process::stallLane);
    addIfOn(FaultKind.BROKEN_STATE_MACHINES, process::breakStateMachine);
    addIfOn(FaultKind.GRACEFUL_STOPS, process::stopGracefully);
    addIfOn(FaultKind.CLOCK_JUMPS, process::jumpClock);
    addIfOn(FaultKind.ELECTION_STORMS, process::stormElections);
  }

  private void addNetwork(NetworkFaults<S> network) {
    addIfOn(
        FaultKind.PARTITIONS,
        network::partition,
        network::partition,
        network::partition,
        network::partition);
    addIfOn(FaultKind.PARTIAL_GRAPHS, network::cutPartially, network::cutPartially);
    addIfOn(FaultKind.LOSS_BURSTS, network::loseMostMessages);
    addIfOn(FaultKind.SLOW_LINKS, network::slowDown);
    addIfOn(FaultKind.REPLAYS, network::replay);
    addIfOn(FaultKind.HALF_OPEN_LINKS, network::halfOpen);
    addIfOn(FaultKind.FLAPPING_LINKS, network::flap);
    addIfOn(FaultKind.CUT_SNAPSHOTS, network::cutSnapshot);
    addIfOn(FaultKind.HINTS, network::reportFalseFailure);
  }

  /**
   * Pauses all clients for long enough that the group can become quiescent. A pause isn't a fault, but it lets later
   * faults affect a quiescent group.
   */
  private void pauseClients() {
    simulation.trace().note("*", "all clients pause");
    SwarmConfig swarm = simulation.swarm();
    simulation.pauseClients(
        swarm.quiesceAfterNanos + phase.random().nextLong(10 * swarm.electionNanos));
  }

  private void addIfOn(FaultKind kind, Runnable... faults) {
    if (simulation.swarm().has(kind)) {
      kinds.addAll(List.of(faults));
    }
  }

  void startNodes() {
    process.startNodes();
  }

  void begin() {
    if (simulation.swarm().lateVoters > 0 && simulation.swarm().has(FaultKind.LOST_DISKS)) {
      diskLossBeforeLastStart.begin();
    }
    if (!kinds.isEmpty()) {
      scheduleNext();
    }
  }

  void end() {
    phase.end();
  }

  private void scheduleNext() {
    phase.later(
        1 + phase.random().nextLong(2 * simulation.swarm().faultEveryNanos),
        () -> {
          scheduleNext();
          long roundTrips = 4 * (simulation.swarm().delayNanos + simulation.swarm().writeNanos);
          if (phase.random().nextBoolean() && simulation.pauseLeftNanos() == 0) {
            startBurst(roundTrips);
          }
          phase.later(
              phase.random().nextLong(roundTrips), kinds.get(phase.random().nextInt(kinds.size())));
        });
  }

  /** Starts a few calls, so that the next fault hits them in flight. */
  private void startBurst(long withinNanos) {
    int callsMax = Math.min(BURST_CALLS_MAX, simulation.clientsMax());
    for (int i = phase.random().nextInt(callsMax); i >= 0; i--) {
      SimClient<S> client = phase.newClient();
      phase.later(phase.random().nextLong(withinNanos), client::callAnyNode);
    }
  }
}
