package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Role;

/**
 * A log that ends in a later term than the last committed entry contains that entry (paper §5.4.1). Otherwise, the node
 * could get the votes of the nodes that store the entry, and then overwrite it (Figure 8). A leader ensures this by
 * committing only through entries of its own term (§5.4.2).
 *
 * <p>{@link LeaderCompleteness} detects such a node only if it later wins an election, which needs several more faults.
 */
public final class CandidateCompleteness implements Property {
  private final ClusterView cluster;
  private final CommittedLog committed;
  private long checkedThrough;

  CandidateCompleteness(ClusterView cluster, CommittedLog committed) {
    this.cluster = cluster;
    this.committed = committed;
  }

  @Override
  public void onStepped(NodeView node) {
    if (committed.lastIndex() == checkedThrough) {
      return;
    }
    checkedThrough = committed.lastIndex();
    EntryId entry = committed.last();
    if (node.status().role() == Role.LEADER && entry.term() != node.status().term()) {
      throw PropertyViolation.of(
          this,
          "%s commits %s by counting replicas in term %d",
          node.id(),
          entry,
          node.status().term());
    }
    for (NodeView candidate : cluster.nodes()) {
      LogImage log = candidate.durableLog();
      if (log.last().term() > entry.term() && !log.holdsCommitted(entry)) {
        throw PropertyViolation.of(
            this,
            "%s commits %s in term %d, but %s lacks the entry and could be elected with its log, which ends at %s",
            node.id(),
            entry,
            node.status().term(),
            candidate.id(),
            log.last());
      }
    }
  }
}
