package io.balsa.raft.model;

/**
 * Whether a node participates in its group. A node with a blank disk doesn't participate at first, because it may have
 * lost the record of its votes and acknowledged entries.
 */
public enum Participation {
  MEMBER,

  /**
   * The replica has no data. An initial voter participates once the cluster is bootstrapped with its directory. Any other
   * replica waits until a leader has admitted it as a learner. A leader makes a voter that has lost its disk a learner by itself.
   */
  BLANK,

  /**
   * The node was removed from the group. It starts no elections, and rejects proposals and linearizable reads with
   * {@link RejectReason#NOT_A_MEMBER}. Close the node, or add it to the group again: it then participates as soon as the
   * leader contacts it.
   */
  REMOVED
}
