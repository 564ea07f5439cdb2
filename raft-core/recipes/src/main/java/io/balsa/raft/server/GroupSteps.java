package io.balsa.raft.server;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.server.AdminRequest.Kind;
import io.balsa.raft.server.Reconciler.Pending;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The operations on one group. Each returns if the view shows its goal. Otherwise, it acts and throws {@link Pending}. */
record GroupSteps(Reconciler reconciler, ClusterView view, GroupId group) {
  /** Returns these steps, unless the group was deleted. */
  GroupSteps existing() {
    if (view.isDeleted(group)) {
      throw new IllegalArgumentException(group + " was deleted. Give a new group another id");
    }
    return this;
  }

  void create(Collection<String> endpoints) {
    SortedMap<NodeId, String> hosts = view.idsAt(endpoints);
    Membership initial =
        view.replicas(group)
            .filter(replica -> !replica.membership().voters().isEmpty())
            .max(Comparator.comparing(ReplicaStatus::last))
            .map(ReplicaStatus::membership)
            .orElse(Membership.ofVoters(hosts.keySet()).withEndpoints(hosts));
    if (!initial.voters().equals(hosts.keySet())) {
      throw new IllegalArgumentException(group + " already exists on " + initial.voters());
    }
    if (view.newest(group).isEmpty()) {
      hosts.keySet().forEach(host -> send(host, Kind.CREATE, initial.encode()));
    }
    var unused = leader();
  }

  void delete() {
    if (!view.groups().contains(group) && !view.isDeleted(group)) {
      throw new Pending("none of the hosts " + view.hosts.keySet() + " knows the group");
    }
    Membership membership =
        view.newest(group).map(ReplicaStatus::membership).orElse(Membership.NONE);
    Set<NodeId> silent = membership.members();
    silent.removeAll(view.hosts.keySet());
    // Silent learners count, because they may have been promoted.
    if (2 * silent.size() > membership.voters().size()
        || (membership.isJoint() && 2 * silent.size() > membership.outgoingVoters().size())) {
      throw new Pending(
          silent
              + " don't answer, and could continue the group. Start them, or recover the group first");
    }
    deleteEverywhere();
  }

  private void deleteEverywhere() {
    view.hosts.keySet().forEach(host -> send(host, Kind.DELETE_GROUP, Bytes.EMPTY));
  }

  void add(String endpoint) {
    NodeId host = view.idAt(endpoint);
    if (!willVote(host)) {
      throw addLearner(host, endpoint, true);
    }
    if (!endpoint.equals(members().endpoints().get(host))) {
      throw change(leader().unchanged().withEndpoints(Map.of(host, endpoint)));
    }
    awaitReady(host);
  }

  /** One joint change swaps the voters, so an interrupted move never alters their number. */
  void move(NodeId from, String endpoint) {
    NodeId to = view.idAt(endpoint);
    Membership now = members();
    if (willVote(from) == willVote(to)) {
      throw new IllegalArgumentException(
          "can't move %s from %s to %s: it has %s".formatted(group, from, to, now));
    }
    if (!now.contains(to)) {
      throw addLearner(to, endpoint, false);
    }
    if (willVote(from)) {
      awaitReady(to);
      var swap =
          changeTo(
              with(without(now.voters(), from), to),
              without(without(now.learners(), from), to),
              without(now.promotable(), from));
      throw change(
          now.priority(from) == 0 ? swap : swap.withPriorities(Map.of(to, now.priority(from))));
    }
    deleteFormerReplicas();
  }

  void remove(NodeId member) {
    if (members().contains(member)) {
      var removal = MembershipChange.removing(leader().membershipId(), members(), member);
      if (view.has(group, member, ReplicaStatus::isReady) && !view.host(member).isServer()) {
        requireMajority(removal);
        send(member, Kind.LEAVE, Bytes.EMPTY);
        throw new Pending(member + " is leaving");
      }
      throw change(removal);
    }
    deleteFormerReplicas();
  }

  /** Removes the learners that abandoned moves have left. */
  void removeLearners() {
    Membership now = members();
    if (!now.learners().equals(now.promotable())) {
      throw change(changeTo(now.voters(), now.promotable(), now.promotable()));
    }
    deleteFormerReplicas();
  }

  void lead(NodeId target) {
    if (!members().isVoter(target)) {
      throw new IllegalArgumentException(target + " isn't a voter of " + group);
    }
    if (!leader().host().equals(target)) {
      if (!view.has(group, target, ReplicaStatus::isReady)) {
        throw new Pending(target + " isn't ready to lead");
      }
      send(leader().host(), Kind.TRANSFER_LEADERSHIP, Bytes.utf8(target.value()));
      throw new Pending(target + " doesn't lead yet");
    }
  }

  void prioritize(NodeId member, int priority) {
    if (members().priority(member) != priority) {
      throw change(leader().unchanged().withPriorities(Map.of(member, priority)));
    }
  }

  void repair() {
    if (view.isDeleted(group)) {
      deleteEverywhere();
      return;
    }
    deleteFormerReplicas();
    members().members().stream()
        .filter(
            member ->
                view.hosts.containsKey(member)
                    && !view.has(group, member, ReplicaStatus::isStopped))
        .forEach(this::awaitReady);
  }

  /** The survivor is recovered before the others are deleted, so a failure in between destroys no copy. */
  void recover(Collection<NodeId> lost) {
    if (view.replicas(group).anyMatch(ReplicaStatus::isLeader)) {
      deleteFormerReplicas();
      return;
    }
    ReplicaStatus survivor =
        view.newest(group)
            .orElseThrow(() -> new Pending("no host that answers has data of the group"));
    Membership membership = survivor.membership();
    Set<NodeId> missing = membership.members();
    missing.removeIf(member -> view.has(group, member, replica -> replica.last().index() > 0));
    if (!lost.containsAll(missing)) {
      throw new Pending(
          missing
              + " don't answer, or have no data. Start all hosts, because the group may have moved, or name them as lost");
    }
    Predicate<NodeId> hasData =
        voter -> view.has(group, voter, replica -> replica.participation() == Participation.MEMBER);
    if (isMajority(membership.voters(), hasData)
        && (!membership.isJoint() || isMajority(membership.outgoingVoters(), hasData))) {
      throw new Pending(
          "a majority has its data, but elects no leader. See the logs of " + membership.voters());
    }
    reconciler.send(view.host(survivor.host()), Kind.RECOVER, group, survivor.membershipId());
    throw new Pending(survivor.host() + " doesn't lead yet");
  }

  /** Brings a member up to date, also if it has lost its data. */
  private void awaitReady(NodeId member) {
    if (view.has(group, member, ReplicaStatus::isReady)
        && !members().promotable().contains(member)) {
      return;
    }
    join(member);

    if (!members().isVoter(member) && view.has(group, member, ReplicaStatus::takesPart)) {
      reconciler.onCatchingUp(Objects.requireNonNull(view.host(member).replicas().get(group)));
    }
    throw new Pending(member + " hasn't caught up; see its log");
  }

  /** A former replica on the host may be damaged, or have entries that a recovery has discarded. */
  private Pending addLearner(NodeId host, String endpoint, boolean isPromotable) {
    deleteFormerReplicas();
    join(host);
    return change(asLearner(host, isPromotable).withEndpoints(Map.of(host, endpoint)));
  }

  private void join(NodeId host) {
    if (view.host(host).isServer()) {
      send(host, Kind.JOIN, members().encode());
    }
  }

  /** An entry that adds a host again follows the leader's last entry, so a late request can't delete a voter. */
  private void deleteFormerReplicas() {
    view.replicas(group)
        .map(replica -> view.host(replica.host()))
        .filter(host -> host.isServer() && !members().contains(host.id()))
        .forEach(host -> reconciler.send(host, Kind.DELETE_REPLICA, group, leader().last()));
  }

  private MembershipChange asLearner(NodeId node, boolean isPromotable) {
    Membership now = members();
    return changeTo(
        without(now.voters(), node),
        with(now.learners(), node),
        isPromotable ? with(now.promotable(), node) : without(now.promotable(), node));
  }

  private MembershipChange changeTo(
      SortedSet<NodeId> voters, SortedSet<NodeId> learners, SortedSet<NodeId> promotable) {
    return new MembershipChange(
        Optional.of(leader().membershipId()), voters, learners, promotable, true);
  }

  private Pending change(MembershipChange change) {
    requireMajority(change);
    send(leader().host(), Kind.CHANGE_MEMBERSHIP, change.encode());
    return new Pending("a membership change is in progress");
  }

  /** Witnesses serve no clients, so their state is unknown. */
  private void requireMajority(MembershipChange change) {
    if (!isMajority(
        change.voters(),
        voter -> members().isWitness(voter) || view.has(group, voter, ReplicaStatus::takesPart))) {
      throw new Pending(
          "no majority of "
              + change.voters()
              + " is running. Start, repair or remove the failed members first");
    }
  }

  private void send(NodeId host, Kind kind, Bytes body) {
    reconciler.send(view.host(host), kind, group, body);
  }

  private boolean willVote(NodeId node) {
    return members().isVoter(node) || members().promotable().contains(node);
  }

  private ReplicaStatus leader() {
    return view.leader(group);
  }

  private Membership members() {
    return leader().membership();
  }

  private static boolean isMajority(Set<NodeId> voters, Predicate<NodeId> condition) {
    return 2 * voters.stream().filter(condition).count() > voters.size();
  }

  private static SortedSet<NodeId> with(Set<NodeId> nodes, NodeId node) {
    return new TreeSet<>(Stream.concat(nodes.stream(), Stream.of(node)).toList());
  }

  private static SortedSet<NodeId> without(Set<NodeId> nodes, NodeId node) {
    return new TreeSet<>(nodes.stream().filter(other -> !other.equals(node)).toList());
  }
}
