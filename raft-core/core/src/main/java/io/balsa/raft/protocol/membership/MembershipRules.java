package io.balsa.raft.protocol.membership;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The transitions between memberships (paper §6, thesis §4.3). */
public final class MembershipRules {
  private MembershipRules() {}

  /**
   * Returns the membership with which the requested change starts; {@code current} must not be joint. A change of
   * voters starts with a joint configuration, so that neither the old nor the new voters can decide alone. A change of
   * learners needs no joint configuration, because learners don't count towards a quorum.
   */
  public static Membership firstStep(Membership current, MembershipChange change) {
    boolean sameVoters = current.voters().equals(change.voters());
    return new Membership(
        change.voters(),
        sameVoters ? Collections.emptySortedSet() : current.voters(),
        change.learners(),
        change.promotable(),
        merge(current.endpoints(), change.endpoints()),
        priorities(current, change),
        union(current.witnesses(), change.witnesses()),
        data(current.data(), change.data()),
        change.version() > current.version()
            ? current.versions().withFinalized(change.version())
            : current.versions(),
        current.directories());
  }

  private static Membership.Data data(Membership.Data current, Membership.Data change) {
    return new Membership.Data(
        merge(current.members(), change.members()),
        change.group().isEmpty() ? current.group() : change.group());
  }

  /** Returns the election priorities after the change. Omits the default 0, so that memberships with the same priorities are equal. */
  private static SortedMap<NodeId, Integer> priorities(
      Membership current, MembershipChange change) {
    SortedMap<NodeId, Integer> priorities = merge(current.priorities(), change.priorities());
    priorities.values().removeIf(priority -> priority == 0);
    return priorities;
  }

  private static <V> SortedMap<NodeId, V> merge(
      SortedMap<NodeId, V> current, SortedMap<NodeId, V> changes) {
    SortedMap<NodeId, V> merged = new TreeMap<>(current);
    merged.putAll(changes);
    return merged;
  }

  /** Returns whether the change would have no effect. */
  public static boolean isNoOp(Membership current, MembershipChange change) {
    return !current.isJoint() && firstStep(current, change).equals(current);
  }

  /** Returns why the witnesses of the changed membership would be invalid, or empty if they are valid. */
  public static Optional<RejectReason> witnessProblem(Membership current, MembershipChange change) {
    for (NodeId witness : change.witnesses()) {
      if (current.contains(witness) && !current.isWitness(witness)) {
        return Optional.of(RejectReason.NOT_A_WITNESS);
      }
    }
    return firstStep(current, change).hasEnoughDataVoters()
        ? Optional.empty()
        : Optional.of(RejectReason.TOO_MANY_WITNESSES);
  }

  /** Returns the joint configuration that promotes the {@code ready} learners; {@code current} must not be joint. */
  public static Membership promote(Membership current, SortedSet<NodeId> ready) {
    return current.withMembers(
        union(current.voters(), ready),
        current.voters(),
        without(current.learners(), ready),
        without(current.promotable(), ready));
  }

  private static SortedSet<NodeId> union(SortedSet<NodeId> some, SortedSet<NodeId> more) {
    SortedSet<NodeId> all = new TreeSet<>(some);
    all.addAll(more);
    return all;
  }

  private static SortedSet<NodeId> without(SortedSet<NodeId> all, SortedSet<NodeId> some) {
    SortedSet<NodeId> rest = new TreeSet<>(all);
    rest.removeAll(some);
    return rest;
  }

  /** Returns the membership that ends the joint configuration by removing the outgoing voters. */
  public static Membership leave(Membership joint) {
    return joint.withMembers(
        joint.voters(), Collections.emptySortedSet(), joint.learners(), joint.promotable());
  }
}
