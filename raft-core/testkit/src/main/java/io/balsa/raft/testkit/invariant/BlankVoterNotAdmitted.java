package io.balsa.raft.testkit.invariant;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.NodeId;
import java.util.HashMap;
import java.util.Map;

/**
 * A leader admits a node with a blank disk only if a committed membership has excluded it from the voters since its
 * request. Otherwise, quorums could still count the acknowledgements that the node has lost (trap D10).
 */
public final class BlankVoterNotAdmitted implements Property {
  private final CommittedLog committed;

  /** The cluster's commit index when each request for admission was first sent. Never iterated. */
  private final Map<Long, Long> requestedAt = new HashMap<>();

  BlankVoterNotAdmitted(CommittedLog committed) {
    this.committed = committed;
  }

  @Override
  public void onSent(NodeView from, NodeId to, Message message) {
    if (message instanceof Message.ReadIndexRequest request && request.isFromBlankNode()) {
      requestedAt.putIfAbsent(request.readId(), committed.lastIndex());
    } else if (message instanceof Message.ReadIndexResponse response) {
      Long since = requestedAt.get(response.readId());
      if (since != null && !wasNonVoter(to, since, response.readIndex())) {
        throw PropertyViolation.of(
            this,
            "%s admits the blank %s at index %d, but it has been a voter since its request at index %d",
            from.id(),
            to,
            response.readIndex(),
            since);
      }
    }
  }

  private boolean wasNonVoter(NodeId node, long fromIndex, long throughIndex) {
    return fromIndex <= throughIndex
        && committed.memberships(fromIndex, throughIndex).stream()
            .anyMatch(entry -> !entry.membership().isVoter(node));
  }
}
