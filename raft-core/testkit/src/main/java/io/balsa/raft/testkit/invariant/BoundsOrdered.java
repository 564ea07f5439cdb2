package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Ready;
import java.util.HashMap;
import java.util.Map;

/**
 * A node's log positions are ordered: base ≤ applied ≤ commit ≤ last. All entries that the core considers durable are
 * on the node's disk. During the installation of a snapshot, the base may exceed the applied index.
 */
public final class BoundsOrdered implements Property {
  /** The index of the snapshot that each node has last begun to install. Used only for lookups, never iterated. */
  private final Map<NodeId, Long> installing = new HashMap<>();

  @Override
  public void onStarted(NodeView node) {
    installing.put(node.id(), 0L);
    onStepped(node);
  }

  @Override
  public void onReady(NodeView node, Ready ready) {
    ready.install().ifPresent(meta -> installing.put(node.id(), meta.index()));
  }

  @Override
  public void onStepped(NodeView node) {
    CoreStatus status = node.status();
    long restored = Math.max(status.appliedIndex(), installing.getOrDefault(node.id(), 0L));
    boolean ordered =
        status.firstIndex() - 1 <= restored
            && status.appliedIndex() <= status.commitIndex()
            && status.commitIndex() <= status.last().index()
            && status.persistedIndex() <= status.last().index();
    if (!ordered) {
      throw PropertyViolation.of(this, "%s", status);
    }
    if (!node.cache().last().equals(status.last())) {
      throw PropertyViolation.of(
          this,
          "%s reports that its log ends at %s, but its disk received entries through %s",
          node.id(),
          status.last(),
          node.cache().last());
    }
    if (status.persistedIndex() > node.durableLog().lastIndex()) {
      throw PropertyViolation.of(
          this,
          "%s considers %d durable, but its durable log ends at %s",
          node.id(),
          status.persistedIndex(),
          node.durableLog().last());
    }
  }
}
