package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Makes nodes crash, stop or pause, and makes clocks jump. */
final class ProcessFaults<S extends StateMachine<?>> {
  private static final long MILLI = World.MILLI;
  private static final long WRITER_CHECK_NANOS = MILLI / 4;
  private static final int WRITER_CHECKS_MAX = 400;
  private static final int CRASH_POINTS_AT_ONCE = 3;
  private static final int DISK_LOST_ONE_IN = 8;
  private static final List<String> LANES =
      List.of(
          "io",
          "balsa-loop",
          "balsa-apply",
          "balsa-apply",
          "balsa-read",
          "balsa-snapshot",
          "balsa-transfer",
          "balsa-watchdog");

  private final Simulation<S> simulation;
  private final FaultPhase<S> phase;
  private final DiskLoss<S> diskLoss;

  /** The nodes in a crash loop, with the number of remaining crashes. */
  private final Map<NodeId, Integer> crashesLeft = new TreeMap<>();

  ProcessFaults(Simulation<S> simulation, FaultPhase<S> phase) {
    this.simulation = simulation;
    this.phase = phase;
    this.diskLoss = new DiskLoss<>(simulation);
  }

  /** Starts the nodes. Some initial voters may start much later, so that a majority must start the group without them. */
  void startNodes() {
    int initial = simulation.swarm().nodes;
    List<SimNode<S>> late = phase.nodes().subList(initial - simulation.swarm().lateVoters, initial);
    phase
        .nodes()
        .forEach(node ->
            phase.later(late.contains(node) ? phase.between(10, 20_000) : 0, node::restart));
  }

  // ---- Crashes

  void crashOne() {
    crash(phase.interestingNode());
  }

  void crashAll() {
    phase.nodes().forEach(this::crash);
  }

  /** Crashes the next node that writes to its disk. */
  void crashWriter() {
    crashWriter(WRITER_CHECKS_MAX);
  }

  private void crashWriter(int checksLeft) {
    int start = phase.random().nextInt(phase.nodes().size());
    for (int i = 0; i < phase.nodes().size(); i++) {
      SimNode<S> node = phase.nodes().get((start + i) % phase.nodes().size());
      if (node.isRunning() && node.log().isWriting()) {
        crash(node);
        return;
      }
    }
    if (checksLeft > 0) {
      phase.later(WRITER_CHECK_NANOS, () -> crashWriter(checksLeft - 1));
    }
  }

  /** Crashes a node before one of its next changes of a file, which may be part of its recovery. */
  void crashWithinWrite() {
    SimNode<S> node = phase.interestingNode();
    node.disk().beforeChange(1 + phase.random().nextInt(20), () -> crash(node));
  }

  void crashAndLoseDisk() {
    crash(phase.anyNode(), true);
  }

  private void crash(SimNode<S> node) {
    crash(node, phase.random().nextInt(DISK_LOST_ONE_IN) == 0);
  }

  private void crash(SimNode<S> node, boolean losesDisk) {
    if (!node.isDown()) {
      node.crash("");
      if (losesDisk && simulation.swarm().has(FaultKind.LOST_DISKS)) {
        diskLoss.lose(node);
      }
      restartLater(node.id());
    }
  }

  private void restartLater(NodeId id) {
    phase.later(phase.between(10, 5_000), () -> simulation.get(id).restart());
  }

  void armCrashPoints() {
    List<CrashPoint> points = CrashPoint.of(CrashPoint.Cause.KILLED);
    for (int i = 0; i < CRASH_POINTS_AT_ONCE; i++) {
      CrashPoint point = points.get(phase.random().nextInt(points.size()));
      simulation.crashPoints().arm(point, Optional.empty(), this::restartLater);
    }
  }

  /** Crashes a node, and then crashes it again several times during its recovery. */
  void crashInLoop() {
    SimNode<S> node = phase.anyNode();
    if (node.isRunning()) {
      phase.start(Coverage.CRASH_LOOP, node.id() + " enters a crash loop");
      crashesLeft.put(node.id(), 2 + phase.random().nextInt(3));
      node.crash("");
      crashAgain(node.id());
    }
  }

  private void crashAgain(NodeId id) {
    int left = crashesLeft.merge(id, -1, Integer::sum);
    if (left >= 0) {
      List<CrashPoint> points = CrashPoint.of(CrashPoint.Cause.RECOVERY);
      CrashPoint point = points.get(phase.random().nextInt(points.size()));
      simulation.crashPoints().arm(point, Optional.of(id), this::crashAgain);
    }
    phase.later(phase.between(1, 500), () -> simulation.get(id).restart());
  }

  void breakStateMachine() {
    simulation
        .crashPoints()
        .arm(CrashPoint.STATE_MACHINE_THROWS, Optional.empty(), this::restartLater);
  }

  // ---- Stops and pauses

  void stopGracefully() {
    SimNode<S> node = phase.interestingNode();
    phase.note(node.id() + " is stopping gracefully");
    node.stop();
  }

  void pauseOne() {
    SimNode<S> node = phase.interestingNode();
    if (node.isRunning() && !node.isPaused()) {
      phase.start(Coverage.PAUSE, node.id() + " is paused");
      node.process().pause(phase.between(20, 4_000));
    }
  }

  /** Pauses a node briefly, many times in a row. */
  void strobe() {
    SimNode<S> node = phase.interestingNode();
    phase.start(Coverage.STROBE, node.id() + " is paused repeatedly");
    phase.repeat(
        5 + phase.random().nextInt(20),
        70 * MILLI,
        () -> {
          if (node.isRunning() && !node.isPaused()) {
            node.process().pause(phase.between(10, 50));
          }
        });
  }

  /** Blocks one of the node's executors while the others continue. */
  void stallLane() {
    SimNode<S> node = phase.interestingNode();
    if (node.isRunning()) {
      String lane = LANES.get(phase.random().nextInt(LANES.size()));
      phase.start(Coverage.LANE_STALL, lane + " of " + node.id() + " stalls");
      node.process().stall(lane, phase.between(50, 2_000));
    }
  }

  // ---- Clocks

  /** Makes a clock jump ahead by seconds, as if it had continued while the machine was suspended. */
  void jumpClock() {
    SimNode<S> node = phase.interestingNode();
    phase.start(Coverage.CLOCK_JUMP, "the clock of " + node.id() + " jumps");
    node.jumpClock(phase.between(100, 10_000));
  }

  /**
   * Isolates the leader and lets the other nodes' election timers expire. For a while, there are two leaders, because
   * the old leader doesn't know yet that it has been replaced.
   */
  void replaceIsolatedLeader(NetworkFaults<S> network, ConcurrentLeaderCheck<S> rivals) {
    Optional<SimNode<S>> leader = phase.nodes().stream().filter(SimNode::isLeader).findFirst();
    if (leader.isPresent()) {
      phase.start(
          Coverage.ISOLATED_LEADER_REPLACED,
          leader.get().id() + " is isolated while the other nodes elect a new leader");
      network.isolate(leader.get().id());
      rivals.watch();
      phase.nodes().stream()
          .filter(node -> node != leader.get())
          .forEach(node -> node.jumpClock(2 * simulation.swarm().electionNanos));
    }
  }

  /** Lets all election timers expire at the same moment, several times in a row. */
  void stormElections() {
    phase.start(Coverage.ELECTION_STORM, "all election timers expire at once");
    phase.repeat(
        3 + phase.random().nextInt(5),
        simulation.swarm().electionNanos,
        () -> phase.nodes().forEach(node -> node.jumpClock(2 * simulation.swarm().electionNanos)));
  }
}
