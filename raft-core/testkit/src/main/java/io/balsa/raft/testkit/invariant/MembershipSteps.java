package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.Ready;
import java.util.Optional;

/**
 * Consecutive memberships in a log differ by one step of joint consensus (paper §6), so their majorities overlap. A
 * leader appends the next membership only once the previous membership and an entry of the leader's own term are
 * committed.
 */
public final class MembershipSteps implements Property {

  @Override
  public void onReady(NodeView node, Ready ready) {
    if (ready.persist().isEmpty()) {
      return;
    }
    PersistBatch batch = ready.persist().get();
    for (Entry entry : batch.entries()) {
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        check(node, before(node, batch, entry.index()), entry);
      }
    }
  }

  /** Returns the membership before the given entry of the batch. The node's log doesn't contain the batch yet. */
  private static MembershipEntry before(NodeView node, PersistBatch batch, long index) {
    Optional<MembershipEntry> newest = batch.resetTo().map(base -> base.membership());
    for (Entry entry : batch.entries()) {
      if (entry.kind() == Entry.Kind.MEMBERSHIP && entry.index() < index) {
        newest = Optional.of(new MembershipEntry(entry.id(), Membership.decode(entry.payload())));
      }
    }
    long indexBeforeBatch = batch.entries().get(0).index() - 1;
    return newest.orElseGet(() -> node.cache().membershipAt(indexBeforeBatch));
  }

  private void check(NodeView node, MembershipEntry before, Entry entry) {
    Membership next = Membership.decode(entry.payload());
    // A new node doesn't know the initial membership, because no log entry contains it.
    boolean isStep =
        before.membership().equals(Membership.NONE) || isStep(before.membership(), next);
    PropertyViolation.check(
        isStep,
        this,
        "%s changes the membership from %s to %s at %s",
        node.id(),
        before.membership(),
        next,
        entry.id());
    checkKept(node, before.membership(), next, entry.id());
    boolean appendedByLeader =
        node.status().role() == Role.LEADER && entry.term() == node.status().term();
    if (appendedByLeader) {
      checkPreviousCommitted(node, before.id(), entry.id());
    }
  }

  /**
   * Returns whether the change is valid. Voters change only through a joint configuration of the old and the new
   * voters. Learners can change in any step.
   */
  private static boolean isStep(Membership before, Membership next) {
    if (before.isJoint()) {
      return !next.isJoint() && next.voters().equals(before.voters());
    }
    return next.isJoint()
        ? next.outgoingVoters().equals(before.voters())
        : next.voters().equals(before.voters());
  }

  /**
   * Checks that a membership change neither drops the endpoint of a remaining member, nor turns a witness into a data member or
   * the reverse. An endpoint may change.
   */
  private void checkKept(NodeView node, Membership before, Membership next, EntryId id) {
    if (before.endpoints().isEmpty() && before.witnesses().isEmpty()) {
      return;
    }
    for (NodeId member : before.members()) {
      PropertyViolation.check(
          !next.contains(member)
              || (before.isWitness(member) == next.isWitness(member)
                  && (next.endpoints().containsKey(member)
                      || !before.endpoints().containsKey(member))),
          this,
          "%s loses the endpoint or the kind of %s at %s: the membership changes from %s to %s",
          node.id(),
          member,
          id,
          before,
          next);
    }
  }

  private void checkPreviousCommitted(NodeView node, EntryId before, EntryId next) {
    long commitIndex = node.status().commitIndex();
    PropertyViolation.check(
        before.index() <= commitIndex,
        this,
        "%s appends a membership as %s, but the previous one, %s, isn't committed; commit index %d",
        node.id(),
        next,
        before,
        commitIndex);
    boolean ownTerm =
        node.cache().idAt(commitIndex).filter(id -> id.term() == node.status().term()).isPresent();
    PropertyViolation.check(
        ownTerm,
        this,
        "%s appends a membership as %s before it has committed an entry of its own term",
        node.id(),
        next);
  }
}
