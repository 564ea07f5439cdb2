package io.balsa.kv.request;

import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.LogBatch;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A single-member cluster that commits and applies each command immediately. Thread-safe. */
public final class ImmediateReplica implements Replica {
  private final KvStateMachine state;
  private volatile CompletableFuture<Void> caughtUp = CompletableFuture.completedFuture(null);

  public ImmediateReplica(KvStateMachine state) {
    this.state = state;
  }

  @Override
  public synchronized CompletableFuture<Outcome<KvResult>> propose(Bytes command) {
    EntryId id = new EntryId(1, state.lastApplied().index() + 1);
    return CompletableFuture.completedFuture(new Outcome.Committed<>(id, state.apply(id, command)));
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    return caughtUp.thenApply(done -> state.lastApplied().index());
  }

  /** Lets read barriers wait until the caller completes the returned future. */
  public CompletableFuture<Void> holdBarriers() {
    caughtUp = new CompletableFuture<>();
    return caughtUp;
  }

  @Override
  public CompletableFuture<LogBatch> readCommittedLog(long fromIndex) {
    throw new UnsupportedOperationException("not used in tests");
  }

  @Override
  public CompletableFuture<Void> transferLeadership(NodeId target) {
    throw new UnsupportedOperationException("not used in tests");
  }

  @Override
  public long term() {
    return 1;
  }

  @Override
  public Optional<NodeId> leader() {
    return Optional.empty();
  }

  @Override
  public NodeStatus status() {
    throw new UnsupportedOperationException("not used in tests");
  }
}
