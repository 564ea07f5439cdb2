package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.NodeId;
import java.util.HashMap;
import java.util.Map;

/** Checks that a value, such as the commit index, never decreases on any node while the node runs. */
final class Watermark {
  private final Property property;
  private final String label;

  /** The highest value of each node since its start. Used only for lookups, never iterated. */
  private final Map<NodeId, Long> highest = new HashMap<>();

  Watermark(Property property, String label) {
    this.property = property;
    this.label = label;
  }

  void restart(NodeView node, long value) {
    highest.put(node.id(), value);
  }

  void update(NodeView node, long value) {
    long before = highest.getOrDefault(node.id(), 0L);
    if (value == before) {
      return;
    }
    PropertyViolation.check(
        value >= before,
        property,
        "%s of %s decreased from %d to %d",
        label,
        node.id(),
        before,
        value);
    highest.put(node.id(), value);
  }
}
