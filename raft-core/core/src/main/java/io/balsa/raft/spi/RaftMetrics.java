package io.balsa.raft.spi;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;

/**
 * Receives the measurements of one node, for a metrics library. Override the methods that you need. Register the
 * instance with {@link io.balsa.raft.RaftNode#setMetrics}. For values that a library can poll, such as the commit index
 * or the lag of the followers, use {@link io.balsa.raft.RaftNode#status}.
 *
 * <p>The node calls these methods on its own threads, also concurrently, and up to once per command. They must
 * therefore return within about a microsecond. After an exception, the node logs it and makes no further calls.
 */
public interface RaftMetrics {

  /** This node has applied a command that it proposed. The time starts with the call of {@code propose}. */
  default void onCommitted(long nanos) {}

  /** The state machine has refused a command that this node proposed. */
  default void onRefused() {}

  /** A command that this node proposed was rejected, and isn't in the log. */
  default void onRejected(RejectReason reason) {}

  /** The outcome of a command that this node proposed is unknown. */
  default void onUnknown() {}

  /** This node has learned of a new leader, which may be itself. */
  default void onLeaderChange(long term, NodeId leader) {}

  /** This node has written entries, its term or its vote to the log, and has flushed them to the disk. */
  default void onFlush(long nanos) {}

  /** This node has sent entries to a follower or learner. */
  default void onAppendSent(NodeId to, int entries) {}

  /** The state machine has applied consecutive entries. */
  default void onApplied(int entries, long nanos) {}

  /** This node has taken a snapshot, or has flushed a {@link DurableStateMachine}. */
  default void onSnapshotTaken(long nanos) {}

  /** A peer has stored a snapshot that this node has sent. */
  default void onSnapshotSent(NodeId to, long nanos) {}

  /** The state machine has restored a snapshot that this node has received. */
  default void onSnapshotRestored(long nanos) {}
}
