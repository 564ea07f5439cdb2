package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import java.util.HashMap;
import java.util.Map;

/**
 * If a server has applied a log entry at a given index to its state machine, no other server will ever apply a different log
 * entry for the same index (paper Figure 3). Each server applies all entries in order.
 */
public final class StateMachineSafety implements Property {
  private final CommittedLog committed;

  /** The last index that each node has applied. Used only for lookups, never iterated. */
  private final Map<NodeId, Long> applied = new HashMap<>();

  StateMachineSafety(CommittedLog committed) {
    this.committed = committed;
  }

  @Override
  public void onStarted(NodeView node) {
    applied.put(node.id(), node.status().appliedIndex());
  }

  @Override
  public void onInstalled(NodeView node, SnapshotMeta meta) {
    long before = applied.getOrDefault(node.id(), 0L);
    PropertyViolation.check(
        meta.index() > before,
        this,
        "%s has applied %d, but installs an older snapshot through %s",
        node.id(),
        before,
        meta.last());
    PropertyViolation.check(
        committed.holds(meta.last()),
        this,
        "%s installs a snapshot through %s, which isn't committed",
        node.id(),
        meta.last());
    applied.put(node.id(), meta.index());
  }

  private boolean isCommitted(Entry entry) {
    Entry expected = committed.entry(entry.index());
    return entry.equals(entry.kind() == Entry.Kind.OMITTED ? expected.forWitness() : expected);
  }

  @Override
  public void onApplied(NodeView node, Entry entry) {
    long before = applied.getOrDefault(node.id(), 0L);
    PropertyViolation.check(
        entry.index() == before + 1, this, "%s applies %s after %d", node.id(), entry.id(), before);
    if (entry.index() > committed.lastIndex() || !isCommitted(entry)) {
      throw PropertyViolation.of(
          this,
          "%s applies %s, but the committed entry is %s",
          node.id(),
          entry,
          committed.describe(entry.index()));
    }
    applied.put(node.id(), entry.index());
  }
}
