package io.balsa.kv.members;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Turns a request into a change of one member list, or refuses it with a {@link KvException}. Raft accepts the change
 * only if this list is still the current one, so two conflicting requests can't both succeed. Immutable.
 */
final class MemberRules {
  /** How long a member must be connected without interruption before the strict checks count it towards the quorum, as in etcd. */
  static final Duration STABLE_AFTER = Duration.ofSeconds(5);

  /** Returns how long this member has been connected to another one, or nothing if it isn't connected. */
  interface ConnectionAges extends Function<MemberId, Optional<Duration>> {}

  private final MemberList list;
  private final Membership membership;
  private final EntryId membershipId;
  private final ClusterService.Rules settings;
  private final ConnectionAges ages;

  MemberRules(
      MemberList list, EntryId membershipId, ClusterService.Rules settings, ConnectionAges ages) {
    this.list = list;
    this.membership = list.membership();
    this.membershipId = membershipId;
    this.settings = settings;
    this.ages = ages;
  }

  /** Adds a learner or a pending voter. */
  MembershipChange add(Member added) {
    checkQuorumForAdding(added.getIsLearner());
    checkUnused(new MemberId(added.getID()));
    checkUnusedUrls(added);
    long learners = list.members().stream().filter(Member::getIsLearner).count();
    refuseIf(added.getIsLearner() && learners >= settings.learnersMax(), KvError.TOO_MANY_LEARNERS);
    return storing(joining(unchanged(), added), added);
  }

  MembershipChange remove(MemberId id) {
    var _ = member(id);
    checkQuorumForRemoving(id);
    if (membership.isVoter(id.toNodeId()) && !keepsWritesOnMajority()) {
      throw refusalForPendingVoters(id);
    }
    return MembershipChange.removing(membershipId, membership, id.toNodeId())
        .withData(new Membership.Data(new TreeMap<>(), list.removedAnd(List.of(id))));
  }

  MembershipChange update(MemberId id, List<String> peerUrls) {
    Member updated = member(id).toBuilder().clearPeerURLs().addAllPeerURLs(peerUrls).build();
    checkUnusedUrls(updated);
    return storing(unchanged(), updated);
  }

  /** Makes a learner a voter. The leader rejects the change unless the learner has caught up. */
  MembershipChange promote(MemberId id) {
    refuseIf(!member(id).getIsLearner(), KvError.MEMBER_NOT_LEARNER);
    refuseIf(ages.apply(id).isEmpty(), KvError.LEARNER_NOT_READY);
    // The learner counts as started, because it has caught up.
    refuseIf(
        settings.strict() && count(MemberList::isStarted) + 1 < majorityOf(voters().size() + 1),
        KvError.NOT_ENOUGH_STARTED_MEMBERS);
    SortedSet<NodeId> learners = new TreeSet<>(membership.learners());
    learners.remove(id.toNodeId());
    return new MembershipChange(
        Optional.of(membershipId),
        with(membership.voters(), id.toNodeId()),
        learners,
        membership.promotable(),
        true);
  }

  /**
   * Stores the name, the client URLs and the election priority of a member; empty if the list has them already. A pending voter must wait for
   * its promotion, so that a ready voter always counts for the quorum.
   *
   * @param self also contains peer URLs, in case {@code --force-new-cluster} found none
   * @param hasMoved whether these peer URLs replace the listed ones. Another member may still be listed with them, if it has moved too
   */
  Optional<MembershipChange> publish(Member self, int priority, boolean hasMoved) {
    MemberId id = new MemberId(self.getID());
    refuseIf(list.isPendingVoter(id), KvError.LEARNER_NOT_READY);
    Member listed = member(id);
    Member published =
        hasMoved || listed.getPeerURLsCount() == 0
            ? self
            : self.toBuilder().clearPeerURLs().addAllPeerURLs(listed.getPeerURLsList()).build();
    NodeId node = id.toNodeId();
    if (priority != membership.priority(node)) {
      return Optional.of(storing(unchanged(), published).withPriorities(Map.of(node, priority)));
    }
    return MemberList.encode(published).equals(MemberList.encode(listed))
        ? Optional.empty()
        : Optional.of(storing(unchanged(), published));
  }

  /**
   * Returns the next change towards a list with one member for each pod; empty if none is needed. Surplus members that don't
   * contribute to the quorum are removed first, because removing a working one could leave them as the majority.
   */
  Optional<MembershipChange> scale(PodNames pods, int replicas, MemberId newId) {
    Optional<Member> leaving =
        pods.surplus(list.members(), replicas).stream()
            .min(
                Comparator.comparing((Member member) -> membership.isVoter(MemberList.node(member)))
                    .thenComparing(this::isStable));
    if (leaving.isPresent()) {
      return Optional.of(remove(new MemberId(leaving.get().getID())));
    }
    List<Integer> listed =
        list.members().stream().flatMap(member -> pods.ordinal(member).stream()).toList();
    return IntStream.range(0, Math.min(replicas, PodNames.REPLICAS_MAX))
        .filter(ordinal -> !listed.contains(ordinal))
        .mapToObj(pods::peerUrl)
        .findFirst()
        .map(url ->
            add(Member.newBuilder().setID(newId.value()).addPeerURLs(url.toString()).build()));
  }

  /**
   * Refuses an addition after which the started voters, or the stably connected ones, would be no quorum (etcd's strict check). A
   * cluster with a single voter is exempt.
   */
  void checkQuorumForAdding(boolean isLearner) {
    int voters = voters().size();
    if (settings.strict() && voters > 1) {
      refuseIf(
          !isLearner && count(MemberList::isStarted) < majorityOf(voters + 1),
          KvError.NOT_ENOUGH_STARTED_MEMBERS);
      refuseIf(count(this::isStable) < majorityOf(voters + 1), KvError.UNHEALTHY_CLUSTER);
    }
  }

  /**
   * Refuses to remove the last voter and, with etcd's strict check, a voter without which the started or the stably connected
   * voters would be no quorum. The connections aren't checked for the removal of a voter that is down.
   */
  void checkQuorumForRemoving(MemberId id) {
    Optional<Member> voter = list.member(id).filter(member -> !member.getIsLearner());
    if (voter.isEmpty()) {
      return;
    }
    int remaining = voters().size() - 1;
    refuseIf(remaining == 0, KvError.NOT_ENOUGH_STARTED_MEMBERS);
    if (settings.strict()) {
      refuseIf(
          MemberList.isStarted(voter.get())
              && count(MemberList::isStarted) - 1 < majorityOf(remaining),
          KvError.NOT_ENOUGH_STARTED_MEMBERS);
      refuseIf(
          ages.apply(id).isPresent()
              && !list.isPendingVoter(id)
              && count(this::isStable) - 1 < majorityOf(remaining),
          KvError.UNHEALTHY_CLUSTER);
    }
  }

  /**
   * Returns whether, after the removal of one voter, each quorum of Raft is still a majority of the voters that clients see,
   * which include the pending ones.
   */
  private boolean keepsWritesOnMajority() {
    int pendingVoters = membership.promotable().size();
    int voters = membership.voters().size() - 1;
    return voters > 0 && majorityOf(voters) >= majorityOf(voters + pendingVoters);
  }

  private KvException refusalForPendingVoters(MemberId id) {
    MemberNames names = new MemberNames();
    names.learn(list.members());
    names
        .log(MemberRules.class)
        .warn(
            "refusing to remove member {}: writes would be stored on less than a majority of the voters. Wait until"
                + " the new members {} have caught up, or remove them first",
            id,
            membership.promotable().stream().map(MemberId::of).toList());
    return KvError.NOT_ENOUGH_STARTED_MEMBERS.exception();
  }

  private MembershipChange unchanged() {
    return MembershipChange.keepingMembers(membershipId, membership);
  }

  private static MembershipChange joining(MembershipChange change, Member added) {
    NodeId node = MemberList.node(added);
    return new MembershipChange(
        change.expected(),
        change.voters(),
        with(change.learners(), node),
        added.getIsLearner() ? change.promotable() : with(change.promotable(), node),
        true);
  }

  private static MembershipChange storing(MembershipChange change, Member member) {
    NodeId node = MemberList.node(member);
    return change
        .withEndpoints(Map.of(node, MemberList.endpoint(member)))
        .withData(
            new Membership.Data(
                new TreeMap<>(Map.of(node, MemberList.encode(member))), Bytes.EMPTY));
  }

  private static SortedSet<NodeId> with(SortedSet<NodeId> nodes, NodeId node) {
    SortedSet<NodeId> all = new TreeSet<>(nodes);
    all.add(node);
    return all;
  }

  private Member member(MemberId id) {
    return list.member(id).orElseThrow(KvError.MEMBER_NOT_FOUND::exception);
  }

  private void checkUnused(MemberId id) {
    refuseIf(
        id.value() == 0 || list.wasRemoved(id) || list.member(id).isPresent(),
        KvError.MEMBER_EXISTS);
  }

  private void checkUnusedUrls(Member member) {
    refuseIf(
        list.members().stream()
            .filter(other -> other.getID() != member.getID())
            .anyMatch(
                other -> !Collections.disjoint(other.getPeerURLsList(), member.getPeerURLsList())),
        KvError.PEER_URL_EXISTS);
  }

  /**
   * Returns whether the voter has been connected for {@link #STABLE_AFTER}. A pending voter is never stable, because it counts
   * towards no quorum.
   */
  private boolean isStable(Member voter) {
    MemberId id = new MemberId(voter.getID());
    return !list.isPendingVoter(id)
        && ages.apply(id).filter(age -> age.compareTo(STABLE_AFTER) >= 0).isPresent();
  }

  private List<Member> voters() {
    return list.members().stream().filter(member -> !member.getIsLearner()).toList();
  }

  private long count(Predicate<Member> condition) {
    return voters().stream().filter(condition).count();
  }

  private static int majorityOf(int voters) {
    return voters / 2 + 1;
  }

  private static void refuseIf(boolean condition, KvError error) {
    if (condition) {
      throw error.exception();
    }
  }
}
