package io.balsa.kv.request;

import io.balsa.kv.state.KvResult;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A handle on this member's Raft node that exists before the node does. Features need this handle to propose commands,
 * but must be created before the node opens, because they listen to all applied entries. Thread-safe.
 */
public final class NodeReplica implements Replica {
  private final List<Consumer<NodeStatus>> listeners = new CopyOnWriteArrayList<>();
  private volatile @Nullable RaftNode<KvResult> node;

  /** Connects the handle to the open node. Called once. Before this call, the handle reports no leader. */
  public void attach(RaftNode<KvResult> openNode) {
    node = openNode;
    listeners.forEach(openNode::addListener);
    // MemberRemovals is one of the listeners, and ends the process. The node needn't warn.
    openNode.onRemoved(() -> {});
  }

  /** Registers a status listener with the node as soon as it is open. Must be called before {@link #attach}. */
  public void addListener(Consumer<NodeStatus> listener) {
    listeners.add(listener);
  }

  public boolean isOpen() {
    return node != null;
  }

  @Override
  public CompletableFuture<Outcome<KvResult>> propose(Bytes command) {
    RaftNode<KvResult> attached = node;
    return attached != null
        ? attached.propose(command)
        : CompletableFuture.completedFuture(
            new Outcome.Rejected<>(RejectReason.NO_LEADER, Optional.empty()));
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    RaftNode<KvResult> attached = node;
    return attached != null
        ? attached.readBarrier()
        : CompletableFuture.failedFuture(new ReadFailedException(RejectReason.NO_LEADER));
  }

  @Override
  public CompletableFuture<Void> transferLeadership(NodeId target) {
    RaftNode<KvResult> attached = node;
    return attached != null
        ? attached.transferLeadership(target)
        : CompletableFuture.failedFuture(new IllegalStateException("the node isn't open yet"));
  }

  /** See {@link RaftNode#changeMembership}. Throws an {@link IllegalStateException} before {@link #attach}. */
  public CompletableFuture<Outcome<Membership>> changeMembership(MembershipChange change) {
    return openNode().changeMembership(change);
  }

  @Override
  public long term() {
    RaftNode<KvResult> attached = node;
    return attached == null ? 0 : attached.status().term();
  }

  @Override
  public Optional<NodeId> leader() {
    RaftNode<KvResult> attached = node;
    return attached == null ? Optional.empty() : attached.status().leader();
  }

  /** @throws IllegalStateException before {@link #attach} */
  @Override
  public NodeStatus status() {
    return openNode().status();
  }

  private RaftNode<KvResult> openNode() {
    RaftNode<KvResult> attached = node;
    if (attached == null) {
      throw new IllegalStateException("the node isn't open yet");
    }
    return attached;
  }
}
