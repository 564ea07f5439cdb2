package io.balsa.raft;

import io.balsa.raft.model.NodeStoppedException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A member that votes, but stores no data. With a witness, two data members survive the failure of any one node, and the
 * third node needs neither the disk space nor the computing power of a data member. Thread-safe.
 *
 * <p>A witness stores the ids of log entries, votes and memberships, but neither commands nor a state machine. It never
 * becomes the leader, and can't propose commands or run queries. Start it with {@link RaftHost#openWitness}. The
 * membership must list it in {@link io.balsa.raft.model.Membership#witnesses}.
 */
public final class RaftWitness implements AutoCloseable {
  private final RaftNode<Void> node;

  RaftWitness(RaftNode<Void> node) {
    this.node = node;
  }

  /** Returns the latest status, which may be slightly out of date. */
  public NodeStatus status() {
    return node.status();
  }

  /** Registers a listener for changes of the term, leader or membership; see {@link RaftNode#addListener}. */
  public void addListener(Consumer<NodeStatus> listener) {
    node.addListener(listener);
  }

  /** Registers a handler for a fatal error, which stops the witness; see {@link RaftNode#onFailure}. */
  public void onFailure(Consumer<NodeStoppedException> handler) {
    node.onFailure(handler);
  }

  /** Returns a future that completes when the witness has stopped; see {@link RaftNode#stopped}. */
  public CompletableFuture<Void> stopped() {
    return node.stopped();
  }

  /** Stops the witness, but not its host. Idempotent. Blocks until the witness has stopped. */
  @Override
  public void close() {
    node.close();
  }
}
