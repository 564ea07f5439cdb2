package io.balsa.raft.server.controller;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.metadata.Stops;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupTag;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The work of a group's leader: changes the membership towards the hosts that the metadata assigns to the group (its places), and
 * reports the result. New hosts are added as learners, and former hosts are removed once all new ones vote.
 *
 * @param metadata this host's copy. The generation in the membership keeps a stale copy from undoing a move
 */
public record GroupMove(Metadata metadata, GroupRecord group, NodeStatus leader) {
  // Election priorities. The voter with the highest one leads.
  private static final int DRAINED_PRIORITY = 0;
  private static final int USUAL_PRIORITY = 1;
  private static final int PREFERRED_PRIORITY = 2;

  /** Returns the next change of the membership, if one is due. */
  public Optional<MembershipChange> nextChange() {
    Membership now = leader.membership();
    if (!isCommitted() || isAhead() || !countsAsHistory()) {
      return Optional.empty();
    }
    Set<NodeId> replaced = new TreeSet<>(now.members());
    replaced.removeIf(member -> !hasChangedItsKind(member));
    if (!replaced.isEmpty()) {
      return Optional.of(
          changeTo(
              without(now.voters(), replaced),
              without(now.learners(), replaced),
              without(now.promotable(), replaced)));
    }
    SortedSet<NodeId> places = ids(group.getPlacesList());
    SortedSet<NodeId> voters =
        isPrepared() && now.voters().containsAll(places) && isMajorityUpToDate(places)
            ? places
            : now.voters();
    SortedSet<NodeId> promotable = without(places, voters);
    SortedSet<NodeId> learners =
        group.getId() == Metadata.GROUP
            ? without(ids(metadata.hosts().keySet()), voters)
            : promotable;
    return isPrepared()
            && voters.equals(now.voters())
            && learners.equals(now.learners())
            && promotable.equals(now.promotable())
        ? Optional.empty()
        : Optional.of(changeTo(voters, learners, promotable));
  }

  /**
   * Returns whether a member's host has changed from a witness to a data host or back, so that the member must first be removed.
   * That can happen if the host has left and rejoined while the group was deleted.
   */
  private boolean hasChangedItsKind(NodeId member) {
    HostRecord host = metadata.host(member.value());
    return group.getId() != Metadata.GROUP
        && host.hasWitness()
        && host.getWitness() != leader.membership().isWitness(member);
  }

  private MembershipChange changeTo(
      SortedSet<NodeId> voters, SortedSet<NodeId> learners, SortedSet<NodeId> promotable) {
    Map<NodeId, String> endpoints = new TreeMap<>();
    Map<NodeId, Integer> priorities = new TreeMap<>();
    List<NodeId> witnesses = new ArrayList<>();
    for (NodeId member : Stream.concat(voters.stream(), learners.stream()).toList()) {
      HostRecord host = metadata.host(member.value());
      if (!host.getEndpoint().isEmpty()) {
        endpoints.put(member, host.getEndpoint());
      }
      priorities.put(member, priorityOf(member));
      if (host.getWitness() && group.getId() != Metadata.GROUP) {
        witnesses.add(member);
      }
    }
    return new MembershipChange(
            Optional.of(leader.membershipId()), voters, learners, promotable, true)
        .withEndpoints(endpoints)
        .withPriorities(priorities)
        .withWitnesses(witnesses)
        .withData(GroupTags.data(tag().toBuilder().setGeneration(group.getGeneration()).build()));
  }

  private int priorityOf(NodeId member) {
    if (metadata.host(member.value()).getDrained()) {
      return DRAINED_PRIORITY;
    }
    return member.value().equals(group.getPlaces(0)) ? PREFERRED_PRIORITY : USUAL_PRIORITY;
  }

  /**
   * Returns whether a pinned leader or a drained host requires a leadership transfer to the preferred leader. The membership must
   * already have the new priorities, because the successor ignores the present ones for a whole term.
   */
  public boolean mustHandOver() {
    return Metadata.isSettled(group)
        && isPrepared()
        && metadata.mustHandOver(group, leader.self().value());
  }

  /**
   * Returns the group's metadata record, updated with what only its leader knows so far: a recovery, a change of its hosts that
   * the metadata has lost, a finalized version, or the end of a move.
   */
  public GroupRecord report() {
    if (!isCommitted()) {
      return group;
    } else if (Metadata.epochOf(leader) > group.getEpoch()) {
      return Placement.withPlaces(group, group.getPlacesList()).toBuilder()
          .setEpoch(Metadata.epochOf(leader))
          .setTimeline(tag().getTimeline())
          .clearStops()
          .build();
    } else if (!countsAsHistory()) {
      return group;
    } else if (isAhead()) {
      return adopt(group, leader.membership());
    }
    Versions versions = leader.membership().versions();
    GroupRecord.Builder report = group.toBuilder();
    if (versions.initialMax().isEmpty()) {
      report.setVersion(versions.finalized());
    }
    if (hasArrived()) {
      report
          .setSettled(group.getGeneration())
          .clearFormerPlaces()
          .clearHolders()
          .addAllHolders(new TreeSet<>(group.getPlacesList()));
    }
    return new Stops(report.build()).retain(report.getHoldersList()::contains);
  }

  /** Returns whether the group has committed the membership that the metadata assigns to it. */
  public boolean hasArrived() {
    return isCommitted()
        && countsAsHistory()
        && isPrepared()
        && leader.membership().voters().equals(ids(group.getPlacesList()))
        && nextChange().isEmpty();
  }

  /**
   * Returns the group's record with the hosts and the generation (the number of the host assignment) of its actual membership.
   * The membership can be newer than the record if a recovery of the metadata has lost changes.
   */
  public static GroupRecord adopt(GroupRecord group, Membership members) {
    GroupRecord current =
        group.toBuilder()
            .clearFormerPlaces()
            .setGeneration(GroupTags.of(members).getGeneration())
            .build();
    return Placement.withPlaces(current, members.voters().stream().map(NodeId::value).toList());
  }

  private GroupTag tag() {
    return GroupTags.of(leader.membership());
  }

  private boolean isCommitted() {
    return leader.membershipId().index() <= leader.commitIndex() && !leader.membership().isJoint();
  }

  private boolean isAhead() {
    return tag().getGeneration() > group.getGeneration();
  }

  /**
   * Returns whether the leader has the epoch and the timeline that the metadata records. False for a leader that a recovery has
   * replaced, and for a recovery that isn't recorded yet.
   */
  private boolean countsAsHistory() {
    return Metadata.epochOf(leader) == group.getEpoch()
        && tag().getTimeline().equals(group.getTimeline());
  }

  /**
   * Returns whether the Raft membership already carries the metadata's latest generation (the number of the host assignment),
   * election priorities and endpoints.
   */
  private boolean isPrepared() {
    return tag().getGeneration() == group.getGeneration()
        && leader.membership().voters().stream()
            .allMatch(voter -> leader.membership().priority(voter) == priorityOf(voter))
        && leader.membership().members().stream()
            .filter(member -> metadata.hosts().containsKey(member.value()))
            .allMatch(member ->
                metadata
                    .host(member.value())
                    .getEndpoint()
                    .equals(leader.membership().endpoints().get(member)));
  }

  /**
   * Returns whether a majority of these voters has received the current membership entry. A change to voters without a running
   * majority would block the group.
   */
  private boolean isMajorityUpToDate(Set<NodeId> voters) {
    long upToDate =
        voters.stream()
            .filter(voter ->
                leader.matchIndex().getOrDefault(voter, Long.MAX_VALUE)
                    >= leader.membershipId().index())
            .count();
    return 2 * upToDate > voters.size();
  }

  private static SortedSet<NodeId> ids(Collection<String> names) {
    return new TreeSet<>(names.stream().map(NodeId::of).toList());
  }

  private static SortedSet<NodeId> without(Set<NodeId> all, Set<NodeId> some) {
    return new TreeSet<>(all.stream().filter(id -> !some.contains(id)).toList());
  }
}
