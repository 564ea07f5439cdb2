package io.balsa.raft.protocol.election;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.Collections;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The votes of one election. Only the first response of each voter counts. */
public final class VoteTally {
  private final JointQuorum quorum;

  /** Voters whose votes are required in addition to a quorum; usually empty. */
  private final SortedSet<NodeId> required;

  private final Map<NodeId, Boolean> answers = new TreeMap<>();

  public VoteTally(JointQuorum quorum) {
    this(quorum, Collections.emptySortedSet());
  }

  public VoteTally(JointQuorum quorum, SortedSet<NodeId> required) {
    this.quorum = quorum;
    this.required = required;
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
    Predicate<NodeId> agrees = voter -> answers.getOrDefault(voter, assumedVote);
    return quorum.isMetBy(agrees) && required.stream().allMatch(agrees);
  }
}
