package io.balsa.kv.request;

import io.balsa.kv.state.KvResult;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The part of the {@link io.balsa.raft.RaftNode} API that request handlers use. Thread-safe; no method blocks. */
public interface Replica {

  CompletableFuture<Outcome<KvResult>> propose(Bytes command);

  CompletableFuture<Long> readBarrier();

  CompletableFuture<Void> transferLeadership(NodeId target);

  /** Returns the latest known term; 0 before the first election. Must be cheap: every response header contains it. */
  long term();

  /** Returns the latest known leader. Must be cheap. */
  Optional<NodeId> leader();

  NodeStatus status();
}
