package io.balsa.kv.request;

import io.balsa.kv.state.KvResult;
import io.balsa.raft.LogBatch;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Passes all calls to a replica. A subclass overrides one of them. */
public abstract class ForwardingReplica implements Replica {
  private final Replica node;

  protected ForwardingReplica(Replica node) {
    this.node = node;
  }

  @Override
  public CompletableFuture<Outcome<KvResult>> propose(Bytes command) {
    return node.propose(command);
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    return node.readBarrier();
  }

  @Override
  public CompletableFuture<LogBatch> readCommittedLog(long fromIndex) {
    return node.readCommittedLog(fromIndex);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(NodeId target) {
    return node.transferLeadership(target);
  }

  @Override
  public long term() {
    return node.term();
  }

  @Override
  public Optional<NodeId> leader() {
    return node.leader();
  }

  @Override
  public NodeStatus status() {
    return node.status();
  }
}
