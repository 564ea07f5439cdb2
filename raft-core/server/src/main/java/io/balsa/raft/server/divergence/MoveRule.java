package io.balsa.raft.server.divergence;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import java.util.Collections;
import java.util.Set;

/** Decides whether a leader may change the membership of a group whose replicas may differ. */
record MoveRule(Comparison now, NodeStatus leader, MembershipChange change) {
  /**
   * Returns whether a voter with the agreed state remains after the change. A new replica counts only after its comparison,
   * because it may have replayed the log with other code.
   */
  boolean keepsHistory(boolean hasLeaderAgreed) {
    if (change.voters().containsAll(VerdictRule.dataVoters(leader))
        || (change.voters().contains(leader.self()) && hasLeaderAgreed)) {
      return true;
    }
    return (now.isConfirmed() || now.reports().containsKey(leader.self()))
        && change.voters().stream().anyMatch(voter -> VerdictRule.hasAgreed(now, voter));
  }

  /** Returns false if the change would make the quorum depend on a replica under repair. */
  boolean sparesRepairs() {
    Set<NodeId> diverged = now.diverged();
    Membership members = leader.membership();
    if (!change.voters().containsAll(members.voters())
        && !Collections.disjoint(change.voters(), diverged)) {
      return change.voters().size() > 2;
    }
    // Refuses to promote a diverged learner. In a group of two voters, a diverged replica becomes a
    // learner on purpose, for its repair.
    return diverged.stream()
        .filter(change.promotable()::contains)
        .noneMatch(id -> members.isNonVotingLearner(id) && !members.promotable().contains(id));
  }
}
