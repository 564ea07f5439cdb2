package io.balsa.raft.testkit.scenario;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.invariant.ClusterView;
import io.balsa.raft.testkit.invariant.Invariants;
import io.balsa.raft.testkit.invariant.Property;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** The nodes of a scenario, the messages in flight, and the printed output. */
final class ScenarioCluster implements ClusterView {
  private static final int DELIVERIES_MAX = 10_000;

  private final SortedMap<NodeId, ScenarioNode> nodes = new TreeMap<>();
  private Property invariants = new Invariants(this);

  /** The messages in flight, in the order in which they were sent. */
  private final List<Envelope> inFlight = new ArrayList<>();

  /** The cut links. {@code n1>n2} means that all messages from n1 to n2 are lost. */
  private final Set<String> cutLinks = new TreeSet<>();

  private final List<String> printed = new ArrayList<>();
  private boolean quiet;

  void add(ScenarioNode node) {
    nodes.put(node.id(), node);
  }

  @Override
  public List<ScenarioNode> nodes() {
    return List.copyOf(nodes.values());
  }

  ScenarioNode get(String id) {
    ScenarioNode node = nodes.get(NodeId.of(id));
    if (node == null) {
      throw new IllegalArgumentException("unknown node: " + id);
    }
    return node;
  }

  Property invariants() {
    return invariants;
  }

  /** Stops checking Raft's invariants, which assume that no disk returns to an earlier state. */
  void waiveInvariants() {
    invariants = new Property() {};
  }

  // ---- Output

  void print(String line) {
    if (!quiet) {
      printed.add(line);
    }
  }

  /** Runs the steps without printing their output. */
  void quietly(Runnable steps) {
    boolean before = quiet;
    quiet = true;
    steps.run();
    quiet = before;
  }

  List<String> takePrinted() {
    List<String> lines = List.copyOf(printed);
    printed.clear();
    return lines;
  }

  // ---- The network

  void send(ScenarioNode from, NodeId to, Message message) {
    invariants.onSent(from, to, message);
    if (!cutLinks.contains(link(from.id(), to))) {
      inFlight.add(new Envelope(from.id(), from.directory(), to, message));
    }
  }

  void cut(NodeId from, NodeId to) {
    cutLinks.add(link(from, to));
  }

  void heal(Predicate<String> links) {
    cutLinks.removeIf(links);
  }

  private static String link(NodeId from, NodeId to) {
    return from + ">" + to;
  }

  List<Envelope> inFlight() {
    return List.copyOf(inFlight);
  }

  /** Removes and returns the matching messages, oldest first, or only the oldest one if {@code firstOnly} is true. */
  List<Envelope> take(Predicate<Envelope> filter, boolean firstOnly) {
    List<Envelope> removed =
        inFlight.stream().filter(filter).limit(firstOnly ? 1 : Long.MAX_VALUE).toList();
    removed.forEach(inFlight::remove); // equal messages are interchangeable
    return removed;
  }

  /** Adds copies of the messages to those in flight. */
  void sendAgain(Collection<Envelope> envelopes) {
    inFlight.addAll(envelopes);
  }

  void deliver(Envelope envelope) {
    get(envelope.to().value()).receive(envelope);
  }

  /** Delivers messages to these nodes in the order in which they were sent, until none is in flight. */
  void settle(Set<NodeId> receivers) {
    for (int deliveries = 0; deliveries < DELIVERIES_MAX; deliveries++) {
      int next = indexOfNext(receivers);
      if (next < 0) {
        return;
      }
      deliver(inFlight.remove(next));
    }
    throw new IllegalStateException(
        "the cluster still exchanges messages after 10,000 deliveries: " + inFlight);
  }

  private int indexOfNext(Set<NodeId> receivers) {
    for (int i = 0; i < inFlight.size(); i++) {
      if (receivers.contains(inFlight.get(i).to())) {
        return i;
      }
    }
    return -1;
  }
}
