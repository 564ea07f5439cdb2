package io.balsa.raft.model;

/**
 * Whether a node participates in its group. A node with a blank disk doesn't participate at first, because it may have
 * lost the record of its votes and acknowledged entries.
 */
public enum Participation {
  MEMBER,

  /**
   * The disk is blank. The node participates once enough initial voters have confirmed that the group is new (see
   * {@link RaftConfig.BootstrapQuorum}), or once a leader has admitted the node as a learner.
   */
  BLANK,

  /**
   * The disk is blank, but the node has been a member before. Restore the node's old disk, or remove the node and add
   * it again as a learner. With {@link RaftConfig.BootstrapQuorum#MAJORITY}, the leader readmits the node
   * automatically, and this state doesn't occur.
   */
  REFUSED,

  /**
   * The node was removed from the group. It starts no elections, and rejects proposals and linearizable reads with
   * {@link RejectReason#NOT_A_MEMBER}. Close the node, or add it to the group again: it then participates as soon as the
   * leader contacts it.
   */
  REMOVED
}
