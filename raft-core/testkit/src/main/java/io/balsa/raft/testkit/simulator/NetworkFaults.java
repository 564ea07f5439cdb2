package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.LinkSets.Shape;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.util.List;

/** Injects network faults: partitions, slow links, lost and repeated messages, and false reports of failed peers. */
final class NetworkFaults<S extends StateMachine<?>> {
  private static final long FLAP_NANOS = 50 * World.MILLI;
  private static final int REPLAYS_AT_ONCE = 10;

  private final Simulation<S> simulation;
  private final SimNetwork network;
  private final FaultPhase<S> phase;

  NetworkFaults(Simulation<S> simulation, FaultPhase<S> phase) {
    this.simulation = simulation;
    this.network = simulation.network();
    this.phase = phase;
  }

  // ---- Partitions

  void partition() {
    cutAround(
        phase.interestingNode().id(), Shape.SPLIT, Shape.ISOLATED, Shape.ONE_WAY_CUT, Shape.BRIDGE);
  }

  /** Cuts some links, so that the nodes reach different sets of peers. */
  void cutPartially() {
    SimNode<S> centre =
        phase.nodes().stream().filter(SimNode::isLeader).findFirst().orElseGet(phase::anyNode);
    cutAround(
        centre.id(),
        Shape.CHAIN,
        Shape.STAR,
        Shape.RING,
        Shape.LEADER_WITH_MINORITY,
        Shape.PAIR_CUT,
        Shape.RANDOM_GRAPH);
  }

  void isolate(NodeId node) {
    cutAround(node, Shape.ISOLATED);
  }

  private void cutAround(NodeId centre, Shape... shapes) {
    Shape shape = shapes[phase.random().nextInt(shapes.length)];
    List<NodeId> nodes = phase.shuffled(phase.allBut(List.of(centre)));
    nodes.add(0, centre);
    cut(
        Coverage.valueOf(shape.name()),
        shape.links(hosts(nodes), phase.random()),
        phase.between(100, 5_000));
  }

  void cutOff(List<NodeId> some) {
    cutOff(some, phase.between(100, 5_000));
  }

  void cutOff(List<NodeId> some, long nanos) {
    cut(Coverage.SPLIT, LinkSets.between(hosts(some), hosts(phase.allBut(some))), nanos);
  }

  void reconnect(List<NodeId> left, List<NodeId> right) {
    network.heal(LinkSets.between(hosts(left), hosts(right))::contains);
  }

  void mute(NodeId node) {
    cut(
        Coverage.ONE_WAY_CUT,
        linksTo(node).stream().map(Link::reversed).toList(),
        phase.between(100, 5_000));
  }

  /** Lets a node receive nothing while it has a call in flight and the others compact their logs, so that it needs a snapshot. */
  void leaveBehind(Runnable meanwhile) {
    SimNode<S> node = phase.anyNode();
    long stepNanos = simulation.swarm().electionNanos / 4;
    cut(
        Coverage.ONE_WAY_CUT,
        linksTo(node.id()),
        phase.random().nextLong(3 * stepNanos, 6 * stepNanos));
    if (node.isRunning()) {
      phase.newClient().write(node);
    }
    phase.later(stepNanos, meanwhile);
    phase.later(
        2 * stepNanos,
        () ->
            phase
                .allBut(List.of(node.id()))
                .forEach(other -> simulation.get(other).takeSnapshot()));
  }

  private List<Link> linksTo(NodeId node) {
    return phase.allBut(List.of(node)).stream()
        .map(other -> new Link(other.value(), node.value()))
        .toList();
  }

  private static List<String> hosts(List<NodeId> nodes) {
    return nodes.stream().map(NodeId::value).toList();
  }

  private void cut(Coverage kind, List<Link> links, long nanos) {
    phase.start(
        kind,
        kind
            + " for "
            + nanos / World.MILLI
            + " ms cuts "
            + links.stream().map(link -> link.from() + ">" + link.to()).toList());
    network.cut(links, nanos);
  }

  // ---- Single links

  private Link anyLink() {
    NodeId from = phase.interestingNode().id();
    List<NodeId> others = phase.allBut(List.of(from));
    // A single node has only a link to itself, which carries no messages.
    NodeId to = others.isEmpty() ? from : others.get(phase.random().nextInt(others.size()));
    return new Link(from.value(), to.value());
  }

  /** Loses all messages on a link without notifying the sender, as on a half-open connection. */
  void halfOpen() {
    cut(Coverage.HALF_OPEN, List.of(anyLink()), phase.between(200, 4_000));
  }

  /** Cuts and restores a link ten times a second. At each cut, one node may be told that the connection is lost. */
  void flap() {
    Link link = anyLink();
    phase.repeat(
        5 + phase.random().nextInt(25),
        2 * FLAP_NANOS,
        () -> {
          cut(Coverage.FLAP, List.of(link, link.reversed()), FLAP_NANOS);
          if (phase.random().nextBoolean()) {
            simulation.reached(Coverage.RESET);
            simulation.get(NodeId.of(link.from())).reportUnreachable(NodeId.of(link.to()));
          }
        });
  }

  /** Cuts the link of the next snapshot transfer, in either direction, and sometimes until the sender gives up. */
  void cutSnapshot() {
    simulation
        .sent()
        .onNextChunk(link ->
            cut(
                Coverage.SNAPSHOT_CUT,
                List.of(phase.random().nextBoolean() ? link : link.reversed()),
                phase.between(50, phase.random().nextBoolean() ? 3_000 : 15_000)));
  }

  void reportFalseFailure() {
    simulation.reached(Coverage.FALSE_HINT);
    phase.anyNode().reportUnreachable(phase.anyNode().id());
  }

  // ---- Link quality

  void loseMostMessages() {
    phase.start(Coverage.LOSS_BURST, "most messages are lost");
    network.lose(0.5 + phase.random().nextDouble() / 2, phase.between(20, 800));
  }

  void slowDown() {
    Link link = anyLink();
    long bytesPerSecond = 1_000L << phase.random().nextInt(8);
    phase.start(
        Coverage.SLOW_LINK,
        link.from() + " to " + link.to() + " carries " + bytesPerSecond + " bytes/s");
    network.slowDown(link, bytesPerSecond, phase.between(200, 5_000));
  }

  /** Delays all messages to the node by the given duration. */
  void delayResponses(NodeId to, long nanos) {
    phase.note("messages to " + to + " arrive " + nanos / World.MILLI + " ms late");
    long duration = nanos + phase.between(200, 4_000);
    linksTo(to).forEach(link -> network.delay(link, nanos, duration));
  }

  /** Redelivers random messages from earlier in the run. */
  void replay() {
    phase.note("old messages are replayed");
    for (int i = phase.random().nextInt(REPLAYS_AT_ONCE); i >= 0; i--) {
      simulation.sent().replayAny();
    }
  }
}
