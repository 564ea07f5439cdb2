package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.Ready;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.NodeView;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks the flow control of one core: the size of its appends, and their number while a follower doesn't respond. */
final class AppendLimits {
  /** The number of unanswered appends that a leader may send beyond twice its in-flight limit. */
  private static final int PROBES = 4;

  private final Simulation<?> simulation;
  private final NodeView node;
  private final Map<NodeId, Integer> unanswered = new HashMap<>();

  /** The peers from which the core has heard since its last {@code Ready}. */
  private final List<NodeId> heard = new ArrayList<>();

  private long term;

  AppendLimits(Simulation<?> simulation, NodeView node) {
    this.simulation = simulation;
    this.node = node;
  }

  void onInput(Input input) {
    if (input instanceof Input.Received received) {
      heard.add(received.from());
    } else if (input instanceof Input.PeerUnreachable unreachable) {
      heard.add(unreachable.peer());
    }
  }

  void onReady(Ready ready) {
    if (term != node.status().term()) {
      term = node.status().term();
      unanswered.clear();
    }
    ready.sends().forEach(this::check);
    ready.sendsAfterPersist().forEach(this::check);
    heard.forEach(unanswered::remove);
    heard.clear();
  }

  private void check(Send send) {
    if (send instanceof Send.Append append && !append.last().equals(append.prev())) {
      int appends = unanswered.merge(append.to(), 1, Integer::sum);
      if (appends > 2 * simulation.swarm().inflightAppendsMax + PROBES
          && !heard.contains(append.to())) {
        throw new PropertyViolation(
            "UnansweredAppendsBounded",
            node.id() + " sent " + appends + " appends to " + append.to() + " without a response");
      }
      checkSize(append);
    }
  }

  /**
   * Checks that an append stays near the size limit. The core only estimates sizes, so this check needs commands of equal size,
   * and ignores memberships.
   */
  private void checkSize(Send.Append append) {
    LogImage log = node.cache();
    long count = append.last().index() - append.prev().index();
    if (count == 1
        || append.toWitness()
        || !simulation.history().hasUniformCommandSize()
        || !log.holds(append.prev())
        || !log.holds(append.last())) {
      return;
    }
    long bytes = 0;
    for (Entry entry : log.entries(append.prev().index() + 1, append.last().index())) {
      bytes += entry.kind() == Entry.Kind.MEMBERSHIP ? 0 : entry.sizeBytes();
    }
    if (bytes > 2 * simulation.swarm().appendBytesMax + 256) {
      throw new PropertyViolation(
          "AppendsFit",
          node.id() + " sends " + count + " entries of " + bytes + " bytes in one append");
    }
  }
}
