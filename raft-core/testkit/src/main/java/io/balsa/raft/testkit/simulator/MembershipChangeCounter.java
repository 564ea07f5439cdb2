package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.ProposalDecision;
import io.balsa.raft.protocol.Ready;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Counts the outcomes of membership changes. */
final class MembershipChangeCounter {
  private final Simulation<?> simulation;

  /** The id of each node's membership when it was last seen. Used only for lookups, never iterated. */
  private final Map<NodeId, EntryId> latestMemberships = new HashMap<>();

  private final Set<NodeId> removed = new TreeSet<>();
  private MembershipEntry committed = new MembershipEntry(EntryId.ZERO, Membership.NONE);

  MembershipChangeCounter(Simulation<?> simulation) {
    this.simulation = simulation;
  }

  /** Called before the batch is written to the node's log. */
  void onReady(SimNode<?> node, Ready ready) {
    boolean leads = node.status().role() == Role.LEADER;
    if (!leads || ready.persist().isEmpty()) {
      return;
    }
    MembershipEntry before = node.cache().membershipAt(node.cache().lastIndex());
    for (Entry entry : ready.persist().get().entries()) {
      if (entry.kind() == Entry.Kind.MEMBERSHIP && entry.term() == node.status().term()) {
        countAppended(before, entry.id(), ready);
        before = new MembershipEntry(entry.id(), Membership.decode(entry.payload()));
      }
    }
  }

  private void countAppended(MembershipEntry before, EntryId next, Ready ready) {
    if (!before.membership().isJoint()) {
      simulation.reached(
          wasProposed(next, ready)
              ? Coverage.CHANGE_ACCEPTED
              : Coverage.LEARNER_PROMOTED_AUTOMATICALLY);
    } else if (before.id().term() != next.term()) {
      simulation.reached(Coverage.JOINT_LEFT_BY_ANOTHER_LEADER);
    }
  }

  private static boolean wasProposed(EntryId change, Ready ready) {
    return ready.proposals().stream()
        .anyMatch(decision ->
            decision instanceof ProposalDecision.Accepted accepted
                && accepted.first().equals(change));
  }

  void onStepped(SimNode<?> node) {
    EntryId now = node.status().membership().id();
    EntryId before = latestMemberships.put(node.id(), now);
    boolean rolledBack =
        before != null
            && before.index() > node.cache().base().index()
            && !node.cache().holds(before);
    if (rolledBack) {
      simulation.reached(Coverage.CHANGE_ROLLED_BACK);
    }
    simulation
        .invariants()
        .committed()
        .membership()
        .filter(newest -> newest.id().index() > committed.id().index())
        .ifPresent(newest -> countCommitted(node, newest));
  }

  private void countCommitted(SimNode<?> leader, MembershipEntry newest) {
    Membership before = committed.membership();
    Membership now = newest.membership();
    committed = newest;
    if (!now.isVoter(leader.id())) {
      simulation.reached(Coverage.LEADER_REMOVED);
    }
    before.members().stream().filter(node -> !now.contains(node)).forEach(removed::add);
    for (NodeId node : now.members()) {
      if (removed.remove(node)) {
        simulation.reached(Coverage.MEMBER_READDED);
      }
      if (before.learners().contains(node) && now.voters().contains(node)) {
        simulation.reached(Coverage.LEARNER_PROMOTED);
      }
      if (before.isVoter(node) && !now.isVoter(node)) {
        simulation.reached(Coverage.VOTER_DEMOTED);
      }
    }
  }
}
