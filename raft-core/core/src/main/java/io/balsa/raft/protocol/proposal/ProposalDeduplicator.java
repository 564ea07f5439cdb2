package io.balsa.raft.protocol.proposal;

import io.balsa.raft.model.NodeId;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * Detects forwarded proposals that a leader has already appended or rejected in its term. A former leader still needs
 * this information for delayed requests: it may reject only proposals that it hasn't appended.
 */
public final class ProposalDeduplicator {
  /** A follower between two restarts. Its proposal ids increase, but can be lower after the next restart. */
  private record Sender(NodeId node, long run) {
    static Sender of(NodeId node, long proposalId) {
      return new Sender(node, ProposalIds.runOf(proposalId));
    }
  }

  private final long term;

  /** The first id of each sender's newest request. Requests up to this id are duplicates or arrived out of order. */
  private final Map<Sender, Long> newest =
      new TreeMap<>(Comparator.comparing(Sender::node).thenComparing(Sender::run));

  /** @param term the term that this node leads; 0 if it hasn't led since its start */
  public ProposalDeduplicator(long term) {
    this.term = term;
  }

  /**
   * Returns whether the proposals were certainly never appended. Returns false for proposals from any term except the
   * latest one that this node has led, because nothing is known about them.
   */
  public boolean isNew(long sentInTerm, NodeId from, long firstProposalId) {
    return sentInTerm == term
        && firstProposalId > newest.getOrDefault(Sender.of(from, firstProposalId), 0L);
  }

  public void record(NodeId from, long firstProposalId) {
    newest.put(Sender.of(from, firstProposalId), firstProposalId);
  }
}
