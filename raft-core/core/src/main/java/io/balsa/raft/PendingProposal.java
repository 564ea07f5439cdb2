package io.balsa.raft;

import io.balsa.raft.driver.GroupDriver;
import io.balsa.raft.driver.NodeFuture;
import io.balsa.raft.driver.ProposalListener;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import java.util.Optional;

/** The future that {@link RaftNode#propose} returns. It is also the proposal's listener, which saves an allocation. */
class PendingProposal<R> extends NodeFuture<Outcome<R>> implements ProposalListener<R> {
  /** Whether the proposal comes from {@link RaftNode#proposeUrgent}. Set before the driver receives the proposal. */
  boolean isUrgent;

  PendingProposal(GroupDriver<?> group) {
    super(group);
  }

  @Override
  public boolean isUrgent() {
    return isUrgent;
  }

  @Override
  public void onCommitted(EntryId id, R result) {
    complete(new Outcome.Committed<>(id, result));
  }

  @Override
  public void onRefused(String reason) {
    complete(new Outcome.Refused<>(reason));
  }

  @Override
  public void onRejected(RejectReason reason, Optional<NodeId> leader) {
    complete(new Outcome.Rejected<>(reason, leader));
  }

  @Override
  public void onUnknown() {
    complete(new Outcome.Unknown<>());
  }

  @Override
  public void onStopped(NodeStoppedException reason) {
    completeExceptionally(reason);
  }
}
