package io.balsa.kv.simulator.run;

import io.balsa.kv.members.MemberList;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The truth about the members of a cluster: the newest committed membership, the last status of each member, and the harm
 * that was done to them. Faults and the operator consult it, so that together they never destroy a majority.
 */
public final class MemberLedger {
  private final SortedMap<NodeId, NodeStatus> statuses = new TreeMap<>();
  private final Set<NodeId> impaired = new HashSet<>();

  /** One element for each request for a removal that wasn't refused. */
  private final List<NodeId> leaving = new ArrayList<>();

  private final List<Consumer<Membership>> listeners = new ArrayList<>();
  private Membership committed = Membership.NONE;
  private MemberList list = new MemberList(committed);
  private long commitIndex;

  void update(NodeStatus status) {
    statuses.put(status.self(), status);
    if (status.commitIndex() <= commitIndex) {
      return;
    }
    commitIndex = status.commitIndex();
    Membership previous = committed;
    committed = status.committedMembership();
    if (!committed.equals(previous)) {
      list = new MemberList(committed);
      listeners.forEach(listener -> listener.accept(previous));
    }
  }

  /** Calls the listener with the previous membership after a change. Quick changes may be reported as one. */
  public void onChange(Consumer<Membership> listener) {
    listeners.add(listener);
  }

  /** Returns the newest committed membership, which has no members before the first commit. */
  public Membership committed() {
    return committed;
  }

  public MemberList list() {
    return list;
  }

  public long commitIndex() {
    return commitIndex;
  }

  public Optional<NodeStatus> status(NodeId node) {
    return Optional.ofNullable(statuses.get(node));
  }

  /**
   * Marks a member as impaired: it may need a majority of the others to recover. Refuses, and returns false, if too few intact
   * voters would remain.
   */
  public boolean tryImpair(NodeId node) {
    if (!committed.contains(node) || committed.isJoint() || !impaired.add(node)) {
      return false;
    }
    if (!hasIntactMajority()) {
      impaired.remove(node);
    }
    return isImpaired(node);
  }

  public boolean isImpaired(NodeId node) {
    return impaired.contains(node);
  }

  public void onRecovered(NodeId node) {
    impaired.remove(node);
  }

  /** Records that a member's removal is requested. Refuses, and returns false, if an impaired member needs its vote to recover. */
  public boolean tryRequestRemoval(NodeId node) {
    leaving.add(node);
    if (isImpaired(node)
        || committed.members().stream().noneMatch(this::isImpaired)
        || hasIntactMajority()) {
      return true;
    }
    onRemovalRefused(node);
    return false;
  }

  public void onRemovalRefused(NodeId node) {
    leaving.remove(node);
  }

  public boolean isRemovalRequested(NodeId node) {
    return leaving.contains(node);
  }

  /**
   * Returns whether the intact voters are a majority in the worst case: all requested removals of intact members succeed, and all
   * impaired learners are promoted.
   */
  private boolean hasIntactMajority() {
    int lead = 0;
    for (NodeId node : committed.members()) {
      if (isImpaired(node) || (committed.isVoter(node) && !canVote(node))) {
        lead--;
      } else if (committed.voters().contains(node) && !isRemovalRequested(node)) {
        lead++;
      }
    }
    return lead > 0;
  }

  /** Returns whether the others are a quorum of the committed membership, and of each one that may follow it. */
  public boolean hasQuorumWithout(Collection<NodeId> absent) {
    Stream<Membership> proposed =
        statuses.values().stream()
            .filter(status ->
                committed.contains(status.self()) && status.membershipId().index() > commitIndex)
            .map(NodeStatus::membership);
    return commitIndex > 0
        && Stream.concat(Stream.of(committed), proposed)
            .flatMap(membership -> Stream.of(membership.voters(), membership.outgoingVoters()))
            .allMatch(voters -> voters.isEmpty() || isMajorityWithout(voters, absent));
  }

  private boolean isMajorityWithout(Set<NodeId> voters, Collection<NodeId> absent) {
    return 2 * voters.stream().filter(node -> canVote(node) && !absent.contains(node)).count()
        > voters.size();
  }

  /**
   * Returns whether a node's vote can be relied on. That needs a durable entry, or the node may look like a new, empty one after
   * its next crash.
   */
  private boolean canVote(NodeId node) {
    return !isImpaired(node)
        && status(node)
            .filter(status ->
                status.persistedIndex() > 0 && status.participation() != Participation.BLANK)
            .isPresent();
  }
}
