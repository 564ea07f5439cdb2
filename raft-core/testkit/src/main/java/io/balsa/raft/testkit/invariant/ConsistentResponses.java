package io.balsa.raft.testkit.invariant;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.NodeId;
import java.util.HashMap;
import java.util.Map;

/** A leader never accepts and also rejects a forwarded proposal, or accepts it at two indexes. Either response may arrive first. */
public final class ConsistentResponses implements Property {
  private static final long REJECTED = 0;

  private record Proposal(NodeId follower, long term, long id) {}

  /** The index of each proposal that has a response, or {@link #REJECTED}. Never iterated. */
  private final Map<Proposal, Long> indexes = new HashMap<>();

  @Override
  public void onSent(NodeView from, NodeId to, Message message) {
    if (message instanceof Message.ProposeAccepted accepted) {
      record(
          from,
          new Proposal(to, message.term(), accepted.firstProposalId()),
          accepted.first().index());
    } else if (message instanceof Message.ProposeRejected rejected) {
      record(from, new Proposal(to, message.term(), rejected.firstProposalId()), REJECTED);
    }
  }

  private void record(NodeView leader, Proposal proposal, long index) {
    Long before = indexes.putIfAbsent(proposal, index);
    if (before != null && before != index) {
      throw PropertyViolation.of(
          this,
          "%s responds to %s with index %d, and then with %d (0 is a rejection)",
          leader.id(),
          proposal,
          before,
          index);
    }
  }
}
