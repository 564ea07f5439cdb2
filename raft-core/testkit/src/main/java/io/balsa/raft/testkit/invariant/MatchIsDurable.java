package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.CoreStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * All entries through a follower's match index are durable on that follower, unless the follower's term is already
 * higher than the leader's. A voter's match index never decreases as long as the leader's term lasts and the
 * membership stays the same (paper Figure 2, {@code matchIndex}).
 */
public final class MatchIsDurable implements Property {
  private record Leadership(
      long term, long incarnation, MembershipEntry membership, Map<NodeId, Long> matchIndex) {}

  private static final Leadership NONE =
      new Leadership(0, 0, SnapshotMeta.NONE.membership(), Map.of());

  private final ClusterView cluster;
  private final LostDisks lostDisks;

  /** The state of each leader at its previous check. Used only for lookups, never iterated. */
  private final Map<NodeId, Leadership> leaderships = new HashMap<>();

  MatchIsDurable(ClusterView cluster, LostDisks lostDisks) {
    this.cluster = cluster;
    this.lostDisks = lostDisks;
  }

  @Override
  public void onStepped(NodeView node) {
    CoreStatus status = node.status();
    if (status.role() != Role.LEADER) {
      return;
    }
    Leadership before = leaderships.getOrDefault(node.id(), NONE);
    boolean sameLeadership =
        before.term() == status.term() && before.incarnation() == node.incarnation();
    MembershipEntry membership = status.membership();
    boolean sameMembers = sameLeadership && before.membership().id().equals(membership.id());
    if (sameMembers && before.matchIndex().equals(status.matchIndex())) {
      return;
    }
    if (sameLeadership && !sameMembers) {
      checkNewVoters(status, before.membership().membership());
    }
    // If a member was removed and added again after the last check, its match index starts from 0
    // again.
    Map<NodeId, Long> floor = sameMembers ? before.matchIndex() : Map.of();
    status
        .matchIndex()
        .forEach((peer, index) -> check(node, peer, floor.getOrDefault(peer, 0L), index));
    leaderships.put(
        node.id(),
        new Leadership(status.term(), node.incarnation(), membership, status.matchIndex()));
  }

  /**
   * Checks that a new voter's match index starts at 0. Its acknowledgements as a learner don't count: it can lose its disk, and
   * be admitted again, while they are in flight.
   */
  private void checkNewVoters(CoreStatus leader, Membership before) {
    for (NodeId voter : leader.membership().membership().voters()) {
      long matchIndex = leader.matchIndex().getOrDefault(voter, 0L);
      PropertyViolation.check(
          before.isVoter(voter) || matchIndex == 0,
          this,
          "%s counts index %d for the new voter %s, which acknowledged it as a learner",
          leader.self(),
          matchIndex,
          voter);
    }
  }

  private void check(NodeView leader, NodeId peer, long before, long matchIndex) {
    Membership membership = leader.status().membership().membership();
    boolean isVoter = membership.isVoter(peer);
    if (!isVoter && lostDisks.hasLost(peer)) {
      // The leader may not notice that a learner has lost its disk. This is safe, because learners
      // don't count towards the quorum.
      return;
    }
    PropertyViolation.check(
        matchIndex >= before
            || !isVoter, // a learner may have lost acknowledged entries and is then probed again
        this,
        "the match index at %s for %s decreased from %d to %d",
        leader.id(),
        peer,
        before,
        matchIndex);
    LogImage durableLog = lostDisks.durableLogOf(cluster.node(peer));
    Optional<EntryId> id = leader.cache().idAt(matchIndex);
    boolean isDurable =
        id.isEmpty()
            || durableLog.holdsCommitted(id.get())
            || durableLog.hardState().term() > leader.status().term();
    PropertyViolation.check(
        isDurable,
        this,
        "%s assumes that %s stores %s, but the follower's durable log ends at %s in term %d",
        leader.id(),
        peer,
        id,
        durableLog.last(),
        durableLog.hardState().term());
  }
}
