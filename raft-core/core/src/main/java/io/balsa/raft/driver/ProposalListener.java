package io.balsa.raft.driver;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import java.util.Optional;

/**
 * Receives the outcome of a proposal. Exactly one of its callbacks is called, exactly once, on a thread of the host or on
 * the thread that made the proposal. The method must not block.
 */
public interface ProposalListener<R> {

  /**
   * Returns whether the proposal may exceed the usual limits for unapplied entries; see {@link
   * io.balsa.raft.RaftNode#proposeUrgent}.
   */
  default boolean isUrgent() {
    return false;
  }

  /** The entry is durable on a majority of the voters, and this node has applied it. */
  void onCommitted(EntryId id, R result);

  /** The state machine has refused the command, which has no effect. Never called for membership changes. */
  void onRefused(String reason);

  /** The command will never be committed. */
  void onRejected(RejectReason reason, Optional<NodeId> leader);

  /** The command may have been applied, may still be applied, or may be lost. */
  void onUnknown();

  /** The node has stopped; the outcome is unknown. */
  void onStopped(NodeStoppedException reason);
}
