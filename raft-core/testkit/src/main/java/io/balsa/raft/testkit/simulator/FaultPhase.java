package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * The fault phase of a run, with the helpers that all kinds of faults share. Actions that are due after the end of the
 * phase don't run, because the simulator has started to heal the faults by then.
 */
final class FaultPhase<S extends StateMachine<?>> {
  private static final long MILLI = World.MILLI;

  private final Simulation<S> simulation;
  private final SimWorkload<S> subject;
  private final SplittableRandom random;
  private boolean over;

  FaultPhase(Simulation<S> simulation, SimWorkload<S> subject, SplittableRandom random) {
    this.simulation = simulation;
    this.subject = subject;
    this.random = random;
  }

  void end() {
    over = true;
    simulation.crashPoints().disarm();
    nodes()
        .forEach(node -> {
          node.disk().failCall(0);
          node.disk().beforeChange(0, () -> {});
        });
  }

  void later(long delayNanos, Runnable action) {
    simulation
        .world()
        .after(
            delayNanos,
            () -> {
              if (!over) {
                action.run();
              }
            });
  }

  /** Returns a random duration between the two bounds, which are in milliseconds. */
  long between(long minMillis, long maxMillis) {
    return random.nextLong(minMillis * MILLI, maxMillis * MILLI);
  }

  /** Runs the action several times at a fixed interval. */
  void repeat(int times, long intervalNanos, Runnable action) {
    if (times > 0) {
      action.run();
      later(intervalNanos, () -> repeat(times - 1, intervalNanos, action));
    }
  }

  /** Runs the action once there is a leader. Under heavy faults, there is none for most of the time. */
  void withLeader(Consumer<SimNode<S>> action) {
    nodes().stream()
        .filter(SimNode::isLeader)
        .findFirst()
        .ifPresentOrElse(
            action,
            () ->
                later(
                    random.nextLong(4 * simulation.swarm().electionNanos),
                    () -> withLeader(action)));
  }

  void start(Coverage event, String note) {
    simulation.reached(event);
    note(note);
  }

  void note(String event) {
    simulation.trace().note("*", event);
  }

  SplittableRandom random() {
    return random;
  }

  List<SimNode<S>> nodes() {
    return simulation.nodes();
  }

  /** Returns a client that makes no calls on its own. */
  SimClient<S> newClient() {
    SimClient<S> client = new SimClient<>(simulation, subject, random.split());
    client.stop();
    return client;
  }

  SimNode<S> anyNode() {
    return nodes().get(random.nextInt(nodes().size()));
  }

  /**
   * Returns a random node. Half of the calls prefer a leader or a node that is writing to disk, because faults on such
   * nodes are most likely to reveal bugs.
   */
  SimNode<S> interestingNode() {
    boolean preferBusy = random.nextBoolean();
    return nodes().stream()
        .filter(
            node -> preferBusy && node.isRunning() && (node.isLeader() || node.log().isWriting()))
        .findFirst()
        .orElseGet(this::anyNode);
  }

  List<NodeId> shuffled(List<NodeId> nodes) {
    List<NodeId> shuffled = new ArrayList<>();
    for (NodeId node : nodes) {
      shuffled.add(random.nextInt(shuffled.size() + 1), node);
    }
    return shuffled;
  }

  List<NodeId> allBut(List<NodeId> some) {
    return nodes().stream().map(SimNode::id).filter(id -> !some.contains(id)).toList();
  }
}
