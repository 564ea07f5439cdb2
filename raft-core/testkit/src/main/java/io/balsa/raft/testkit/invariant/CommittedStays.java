package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.protocol.Ready;
import java.util.Optional;

/** Committed entries never change and remain durable on a majority after any crash. */
public final class CommittedStays implements Property {
  private final ClusterView cluster;
  private final CommittedLog committed;

  CommittedStays(ClusterView cluster, CommittedLog committed) {
    this.cluster = cluster;
    this.committed = committed;
  }

  /** Checks that the node overwrites no entry that it knows to be committed. */
  @Override
  public void onReady(NodeView node, Ready ready) {
    if (ready.persist().isEmpty()) {
      return;
    }
    PersistBatch batch = ready.persist().get();
    batch
        .resetTo()
        .ifPresent(meta ->
            PropertyViolation.check(
                committed.holds(meta.last()),
                this,
                "%s resets its log to %s, which isn't committed",
                node.id(),
                meta.last()));
    EntryId hint = batch.hardState().map(HardState::commitHint).orElse(EntryId.ZERO);
    PropertyViolation.check(
        hint.index() <= node.status().commitIndex(),
        this,
        "%s stores the commit hint %s, which is beyond its commit index",
        node.id(),
        hint);
    long known = Math.min(node.status().commitIndex(), committed.lastIndex());
    for (Entry entry : batch.entries()) {
      if (entry.index() > known) {
        return;
      }
      if (!committed.holds(entry.id())) {
        throw PropertyViolation.of(
            this,
            "%s overwrites the committed entry %s with %s",
            node.id(),
            committed.describe(entry.index()),
            entry.id());
      }
    }
  }

  /** Checks that the entry at the node's commit index is the one that other nodes have committed at this index. */
  @Override
  public void onStepped(NodeView node) {
    long commitIndex = node.status().commitIndex();
    Optional<EntryId> id = node.cache().idAt(commitIndex);
    if (id.isPresent() && !committed.holds(id.get())) {
      throw PropertyViolation.of(
          this,
          "%s considers %s committed, but the committed entry is %s",
          node.id(),
          id.get(),
          committed.describe(commitIndex));
    }
  }

  @Override
  public void onDurable(NodeView node, PersistBatch batch) {
    checkQuorum(node);
  }

  @Override
  public void onCrashed(NodeView node) {
    checkQuorum(node);
  }

  private void checkQuorum(NodeView node) {
    if (committed.lastIndex() > 0 && !committed.isOnQuorum(cluster)) {
      throw PropertyViolation.of(
          this,
          "%s was committed, but is no longer durable on a majority after a change at %s",
          committed.last(),
          node.id());
    }
  }
}
