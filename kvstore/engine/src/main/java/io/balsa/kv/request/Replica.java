package io.balsa.kv.request;

import io.balsa.kv.state.KvResult;
import io.balsa.raft.LogBatch;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The part of the {@link io.balsa.raft.RaftNode} API that request handlers use. Thread-safe; no method blocks. */
public interface Replica {

  CompletableFuture<Outcome<KvResult>> propose(Bytes command);

  /** Proposes a small command that the leader must commit even while it applies a long one; see {@link RaftNode#proposeUrgent}. */
  default CompletableFuture<Outcome<KvResult>> proposeUrgent(Bytes command) {
    return propose(command);
  }

  CompletableFuture<Long> readBarrier();

  /** Returns a barrier that may complete on the executor. */
  default CompletableFuture<Long> readBarrier(Executor executor) {
    return readBarrier();
  }

  /** Like a read barrier, but doesn't wait until the read index is applied; see {@link RaftNode#readIndex}. */
  default CompletableFuture<Long> readIndex(Executor executor) {
    return readBarrier(executor);
  }

  CompletableFuture<LogBatch> readCommittedLog(long fromIndex);

  CompletableFuture<Void> transferLeadership(NodeId target);

  /** Returns the latest known term; 0 before the first election. Must be cheap: every response header contains it. */
  default long term() {
    return status().term();
  }

  /** Returns the latest known leader. Must be cheap. */
  default Optional<NodeId> leader() {
    return status().leader();
  }

  NodeStatus status();

  static Replica of(RaftNode<KvResult> node) {
    return new Replica() {
      @Override
      public CompletableFuture<Outcome<KvResult>> propose(Bytes command) {
        return node.propose(command);
      }

      @Override
      public CompletableFuture<Outcome<KvResult>> proposeUrgent(Bytes command) {
        return node.proposeUrgent(command);
      }

      @Override
      public CompletableFuture<Long> readBarrier() {
        return node.readBarrier();
      }

      @Override
      public CompletableFuture<Long> readBarrier(Executor executor) {
        return node.readBarrier(executor);
      }

      @Override
      public CompletableFuture<Long> readIndex(Executor executor) {
        return node.readIndex(executor);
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
      public NodeStatus status() {
        return node.status();
      }
    };
  }
}
