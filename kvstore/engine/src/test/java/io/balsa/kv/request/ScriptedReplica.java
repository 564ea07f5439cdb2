package io.balsa.kv.request;

import io.balsa.kv.state.KvResult;
import io.balsa.raft.LogBatch;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Returns scripted responses, and then NO_LEADER. */
class ScriptedReplica implements Replica {
  final Queue<CompletableFuture<Outcome<KvResult>>> answers = new ConcurrentLinkedQueue<>();
  final Queue<CompletableFuture<Long>> barriers = new ConcurrentLinkedQueue<>();
  final AtomicInteger proposals = new AtomicInteger();

  @Override
  public CompletableFuture<Outcome<KvResult>> propose(Bytes command) {
    proposals.incrementAndGet();
    CompletableFuture<Outcome<KvResult>> answer = answers.poll();
    return answer != null
        ? answer
        : CompletableFuture.completedFuture(
            new Outcome.Rejected<>(RejectReason.NO_LEADER, Optional.empty()));
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    CompletableFuture<Long> barrier = barriers.poll();
    return barrier != null
        ? barrier
        : CompletableFuture.failedFuture(new ReadFailedException(RejectReason.NO_LEADER));
  }

  @Override
  public CompletableFuture<LogBatch> readCommittedLog(long fromIndex) {
    throw new UnsupportedOperationException("not used in tests");
  }

  @Override
  public CompletableFuture<Void> transferLeadership(NodeId target) {
    throw new UnsupportedOperationException("not used in this test");
  }

  @Override
  public long term() {
    return 5;
  }

  @Override
  public Optional<NodeId> leader() {
    return Optional.empty();
  }

  @Override
  public NodeStatus status() {
    throw new UnsupportedOperationException("not used in this test");
  }
}
