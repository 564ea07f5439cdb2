package io.balsa.raft.protocol;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import java.util.Optional;

/** The outcome of {@code count} consecutive proposals. Every proposal receives exactly one decision. */
public sealed interface ProposalDecision {
  long firstProposalId();

  int count();

  /**
   * A leader has appended the proposals as consecutive entries, starting with {@code first}. A proposal is committed
   * once this node has applied the entry with its id. If this node applies an entry with the same index but a different
   * term, the proposal will never be committed.
   */
  record Accepted(long firstProposalId, int count, EntryId first) implements ProposalDecision {}

  /** The proposals will never be committed. */
  record Rejected(long firstProposalId, int count, RejectReason reason, Optional<NodeId> leader)
      implements ProposalDecision {}

  /** The leader didn't respond in time, and this node's log doesn't show that the proposals were lost. */
  record Unknown(long firstProposalId, int count) implements ProposalDecision {}
}
