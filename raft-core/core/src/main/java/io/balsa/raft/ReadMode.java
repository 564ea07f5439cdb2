package io.balsa.raft;

import io.balsa.raft.model.RaftConfig;

/** The consistency of a query. */
public enum ReadMode {
  /**
   * The query sees all entries that were committed before the query started. The leader confirms its leadership first
   * (thesis §6.4).
   */
  LINEARIZABLE,
  /**
   * Like {@link #LINEARIZABLE}, but a leader with a valid lease answers immediately (thesis §6.4.1). Reads may be stale
   * if clocks drift by more than {@link RaftConfig.Builder#leaseClockDriftPpm}.
   */
  LEASE,
  /**
   * The query sees the entries that this node has applied. This mode is fast, but the result may be stale.
   *
   * <p>The state is never older than one that a query or a result on this node has shown before, also across restarts
   * and the loss of its disk. After a start, queries therefore wait until the node has applied its log, and a node with
   * an empty log waits until it has caught up with a leader. The node needs no leader for this if it knew that all its
   * entries were committed when it was closed, or an election timeout before it crashed. A query that still waits after
   * {@link RaftConfig.Builder#readTimeout} fails with {@link io.balsa.raft.model.RejectReason#TIMED_OUT}.
   */
  LOCAL
}
