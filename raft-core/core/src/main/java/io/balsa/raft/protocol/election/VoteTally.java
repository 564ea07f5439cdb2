package io.balsa.raft.protocol.election;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.Map;
import java.util.TreeMap;

/** The votes of one election. Only the first response of each voter counts. */
public final class VoteTally {
  private final JointQuorum quorum;

  private final Map<NodeId, Boolean> answers = new TreeMap<>();

  public VoteTally(JointQuorum quorum) {
    this.quorum = quorum;
  }

  public void record(NodeId voter, boolean granted) {
    answers.putIfAbsent(voter, granted);
  }

  public boolean isWon() {
    return isMet(false);
  }

  /** Returns whether the candidate can't win even if all outstanding votes are granted. */
  public boolean isLost() {
    return !isMet(true);
  }

  /** @param assumedVote the vote that is assumed for voters that haven't responded */
  private boolean isMet(boolean assumedVote) {
    return quorum.isMetBy(voter -> answers.getOrDefault(voter, assumedVote));
  }
}
