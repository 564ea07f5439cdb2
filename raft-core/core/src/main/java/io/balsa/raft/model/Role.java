package io.balsa.raft.model;

/** The role of a node in its term (paper §5.1). A learner is always a follower. */
public enum Role {
  FOLLOWER,
  /** A node that asks the voters whether it could win an election, without incrementing its term (thesis §9.6). */
  PRE_CANDIDATE,
  CANDIDATE,
  LEADER
}
