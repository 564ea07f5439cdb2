package io.balsa.raft.model;

import io.balsa.raft.invariant.Invariant;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The members of a group. While {@code outgoingVoters} isn't empty, the group has a joint configuration: every decision
 * needs a majority of {@code voters} and a majority of {@code outgoingVoters} (paper §6).
 *
 * @param outgoingVoters the voters of the previous membership
 * @param learners members that receive the log without voting (thesis §4.2.1). A learner that is also an outgoing voter
 *     votes until the joint configuration ends
 * @param promotable learners that the leader promotes to voters automatically once they have caught up
 * @param endpoints the network endpoints of members, in the format of the transport. The transport learns them from the
 *     log, so that each node can reach members that were added while it was down. To reach a member without an
 *     endpoint, a node's transport must be configured with the member's address. Endpoints of nodes that aren't members
 *     are ignored
 * @param priorities the election priorities of members, from 0 to {@link #PRIORITY_MAX}; all other members have
 *     priority 0. The leader transfers its leadership to a voter with a higher priority once this voter has been up to
 *     date for some time
 * @param witnesses members that store no commands, but only the ids of the entries that contain them. A witness votes
 *     and acknowledges entries, but never becomes the leader. A member remains a witness until it is removed
 * @param data the application's data. Data of nodes that aren't members is ignored
 * @param versions the group's version, and those of the members' state machines
 * @param directories the {@linkplain HostIdentity#directory directory} of each voter. Votes and acknowledgements from another
 *     directory don't count. Empty for a group whose voters are still the founders of the cluster
 */
@MayGrow
public record Membership(
    SortedSet<NodeId> voters,
    SortedSet<NodeId> outgoingVoters,
    SortedSet<NodeId> learners,
    SortedSet<NodeId> promotable,
    SortedMap<NodeId, String> endpoints,
    SortedMap<NodeId, Integer> priorities,
    SortedSet<NodeId> witnesses,
    Data data,
    Versions versions,
    SortedMap<NodeId, Long> directories) {
  public static final int PRIORITY_MAX = 1_000;

  /**
   * Application data that is part of a membership, such as the names and public addresses of the members. Raft
   * doesn't interpret it. It changes in the same log entry as the members, so an application needs no member list of its
   * own. Every membership entry and every snapshot repeats it, so keep it small. Immutable.
   *
   * @param members the data of each member, at most {@link #BYTES_MAX} bytes each. It is removed together with the member
   * @param group the data that belongs to no member, at most {@link #BYTES_MAX} bytes
   */
  public record Data(SortedMap<NodeId, Bytes> members, Bytes group) {
    public static final int BYTES_MAX = 16 << 10;

    public static final Data NONE = new Data(new TreeMap<>(), Bytes.EMPTY);

    /** @throws IllegalArgumentException if a value is too large */
    public Data {
      members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
      members.forEach(Data::checkSize);
      checkSize("the group", group);
    }

    private static void checkSize(Object owner, Bytes data) {
      if (data.size() > BYTES_MAX) {
        throw new IllegalArgumentException(
            "the data of %s has %d bytes, but at most %d are allowed"
                .formatted(owner, data.size(), BYTES_MAX));
      }
    }
  }

  /**
   * The version of a group, and those of its members' state machines. Immutable.
   *
   * @param finalized the group's version. It admits the commands that require it, and stops members below it. In the committed
   *     membership, it never decreases
   * @param members the {@code StateMachine.version()} of each member, as the leader has recorded it. Empty while all have version 0
   * @param initialMax set in a new group until all members have reported their versions. The leader then finalizes the lowest one,
   *     but at most this one
   */
  @MayGrow
  public record Versions(
      int finalized, SortedMap<NodeId, Integer> members, OptionalInt initialMax) {
    public static final Versions NONE = of(0);

    public Versions {
      members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    }

    /** Returns the versions of a group that has finalized this version, such as a restored one. */
    public static Versions of(int finalized) {
      return new Versions(finalized, Collections.emptySortedMap(), OptionalInt.empty());
    }

    /** Returns the versions of a new group, which begins with the lowest version of its members, but at most with this one. */
    public static Versions ofNewGroup(int initialMax) {
      return new Versions(0, Collections.emptySortedMap(), OptionalInt.of(initialMax));
    }

    /** Returns whether an upgrade is in progress: a member's state machine is newer than the group's finalized version. */
    public boolean isUpgrading() {
      return initialMax.isEmpty() && members.values().stream().anyMatch(each -> each > finalized);
    }

    public Versions withMembers(Map<NodeId, Integer> newMembers) {
      return new Versions(finalized, new TreeMap<>(newMembers), initialMax);
    }

    public Versions withFinalized(int version) {
      return new Versions(version, members, OptionalInt.empty());
    }

    @Override
    public String toString() {
      return (initialMax.isPresent() ? "new" : Integer.toString(finalized)) + members;
    }
  }

  /** The membership of a node that hasn't received a membership from a leader yet. */
  public static final Membership NONE = new Membership(emptySet(), emptySet(), emptySet());

  public Membership {
    voters = immutable(voters);
    outgoingVoters = immutable(outgoingVoters);
    learners = immutable(learners);
    promotable = immutable(promotable);
    Invariant.check(
        learners.containsAll(promotable),
        "promotable members %s must be learners, but the learners are %s",
        promotable,
        learners);
    for (NodeId learner : learners) {
      Invariant.check(!voters.contains(learner), "%s is both a voter and a learner", learner);
    }
    SortedSet<NodeId> members = union(voters, outgoingVoters, learners);
    endpoints = retain(endpoints, members);
    priorities = retain(priorities, members);
    if (!members.containsAll(data.members().keySet())) {
      data = new Data(retain(data.members(), members), data.group());
    }
    if (!members.containsAll(versions.members().keySet())) {
      versions = versions.withMembers(retain(versions.members(), members));
    }
    directories = retain(directories, union(voters, outgoingVoters, emptySet()));
    members.retainAll(witnesses);
    witnesses = immutable(members);
  }

  public Membership(
      SortedSet<NodeId> voters,
      SortedSet<NodeId> outgoingVoters,
      SortedSet<NodeId> learners,
      SortedSet<NodeId> promotable) {
    this(
        voters,
        outgoingVoters,
        learners,
        promotable,
        Collections.emptySortedMap(),
        Collections.emptySortedMap(),
        emptySet(),
        Data.NONE,
        Versions.NONE,
        Collections.emptySortedMap());
  }

  public Membership(
      SortedSet<NodeId> voters, SortedSet<NodeId> outgoingVoters, SortedSet<NodeId> learners) {
    this(voters, outgoingVoters, learners, emptySet());
  }

  public static Membership ofVoters(Collection<NodeId> voters) {
    return new Membership(new TreeSet<>(voters), emptySet(), emptySet());
  }

  /** Returns a copy with these election priorities. Use it for the initial membership of a group. */
  public Membership withPriorities(Map<NodeId, Integer> newPriorities) {
    return new Membership(
        voters,
        outgoingVoters,
        learners,
        promotable,
        endpoints,
        new TreeMap<>(newPriorities),
        witnesses,
        data,
        versions,
        directories);
  }

  /** Returns a copy with these witnesses. Use it for the initial membership of a group. */
  public Membership withWitnesses(Collection<NodeId> newWitnesses) {
    return new Membership(
        voters,
        outgoingVoters,
        learners,
        promotable,
        endpoints,
        priorities,
        new TreeSet<>(newWitnesses),
        data,
        versions,
        directories);
  }

  /** Returns a copy with these endpoints. Use it for the initial membership of a group. */
  public Membership withEndpoints(Map<NodeId, String> newEndpoints) {
    return new Membership(
        voters,
        outgoingVoters,
        learners,
        promotable,
        new TreeMap<>(newEndpoints),
        priorities,
        witnesses,
        data,
        versions,
        directories);
  }

  /** Returns a copy with this data. Use it for the initial membership of a group. */
  public Membership withData(Data newData) {
    return new Membership(
        voters,
        outgoingVoters,
        learners,
        promotable,
        endpoints,
        priorities,
        witnesses,
        newData,
        versions,
        directories);
  }

  /** Returns a copy with these versions. */
  public Membership withVersions(Versions newVersions) {
    return new Membership(
        voters,
        outgoingVoters,
        learners,
        promotable,
        endpoints,
        priorities,
        witnesses,
        data,
        newVersions,
        directories);
  }

  /**
   * Returns a copy with these ids of the voters' data directories. Use it for the initial membership of a group on hosts that
   * didn't all take part in the cluster's bootstrap.
   */
  public Membership withDirectories(Map<NodeId, Long> newDirectories) {
    return new Membership(
        voters,
        outgoingVoters,
        learners,
        promotable,
        endpoints,
        priorities,
        witnesses,
        data,
        versions,
        new TreeMap<>(newDirectories));
  }

  /** Returns the group's {@linkplain Versions#finalized finalized version}. */
  public int version() {
    return versions.finalized();
  }

  /** Returns the members that aren't known to support a version. Witnesses support all. */
  public SortedSet<NodeId> olderThan(int version) {
    SortedSet<NodeId> older = members();
    older.removeIf(id -> isWitness(id) || versions.members().getOrDefault(id, 0) >= version);
    return older;
  }

  /** Returns a membership with other members. Nodes that remain members keep all their properties. */
  public Membership withMembers(
      SortedSet<NodeId> newVoters,
      SortedSet<NodeId> newOutgoingVoters,
      SortedSet<NodeId> newLearners,
      SortedSet<NodeId> newPromotable) {
    return new Membership(
        newVoters,
        newOutgoingVoters,
        newLearners,
        newPromotable,
        endpoints,
        priorities,
        witnesses,
        data,
        versions,
        directories);
  }

  public boolean isJoint() {
    return !outgoingVoters.isEmpty();
  }

  /** Returns whether the node is in {@code voters} or in {@code outgoingVoters}. */
  public boolean isVoter(NodeId node) {
    return voters.contains(node) || outgoingVoters.contains(node);
  }

  /** Returns whether the node is a learner and not also an outgoing voter. */
  public boolean isNonVotingLearner(NodeId node) {
    return learners.contains(node) && !isVoter(node);
  }

  public boolean contains(NodeId node) {
    return isVoter(node) || learners.contains(node);
  }

  public boolean isWitness(NodeId node) {
    return !witnesses.isEmpty() && witnesses.contains(node);
  }

  /** Returns the node's election priority. */
  public int priority(NodeId node) {
    return priorities.getOrDefault(node, 0);
  }

  /**
   * Returns whether a data member can lead, and the witnesses among the voters are at most as many as the other voters.
   * Otherwise, a majority could consist of witnesses and a single copy of the data. Promotable learners count as voters,
   * because a voter becomes one while its disk is replaced.
   */
  public boolean hasEnoughDataVoters() {
    long dataVoters = voters.stream().filter(voter -> !witnesses.contains(voter)).count();
    long dataLearners = promotable.stream().filter(learner -> !witnesses.contains(learner)).count();
    return dataVoters > 0 && voters.size() - dataVoters <= dataVoters + dataLearners;
  }

  /** Returns all voters, outgoing voters and learners, sorted by id. */
  public SortedSet<NodeId> members() {
    return union(voters, outgoingVoters, learners);
  }

  private static SortedSet<NodeId> union(
      SortedSet<NodeId> voters, SortedSet<NodeId> outgoingVoters, SortedSet<NodeId> learners) {
    SortedSet<NodeId> all = new TreeSet<>(voters);
    all.addAll(outgoingVoters);
    all.addAll(learners);
    return all;
  }

  /** Encodes the membership as it is stored in the log and in snapshots. */
  public Bytes encode() {
    return MembershipCodec.encode(this);
  }

  /** @throws IllegalArgumentException if the bytes aren't an encoded membership */
  public static Membership decode(Bytes encoded) {
    return MembershipCodec.decode(encoded);
  }

  private static SortedSet<NodeId> emptySet() {
    return Collections.emptySortedSet();
  }

  private static SortedSet<NodeId> immutable(SortedSet<NodeId> nodes) {
    return nodes.isEmpty() ? emptySet() : Collections.unmodifiableSortedSet(new TreeSet<>(nodes));
  }

  /** Returns an immutable copy with the values of these members. */
  private static <V> SortedMap<NodeId, V> retain(
      SortedMap<NodeId, V> values, SortedSet<NodeId> members) {
    SortedMap<NodeId, V> remaining = new TreeMap<>(values);
    remaining.keySet().retainAll(members);
    return remaining.isEmpty()
        ? Collections.emptySortedMap()
        : Collections.unmodifiableSortedMap(remaining);
  }

  @Override
  public String toString() {
    return "voters="
        + voters
        + (isJoint() ? " outgoing=" + outgoingVoters : "")
        + (learners.isEmpty() ? "" : " learners=" + learners)
        + (promotable.isEmpty() ? "" : " promotable=" + promotable)
        + (endpoints.isEmpty() ? "" : " endpoints=" + endpoints)
        + (priorities.isEmpty() ? "" : " priorities=" + priorities)
        + (witnesses.isEmpty() ? "" : " witnesses=" + witnesses)
        + (versions.equals(Versions.NONE) ? "" : " versions=" + versions);
  }
}
