package io.balsa.raft.model;

import io.balsa.raft.model.Membership.Versions;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A request to replace the membership. {@code voters} and {@code learners} are the complete sets after the change.
 *
 * @param expected the entry id of the membership that this change is based on. If that membership is no longer the
 *     current one, the leader rejects the change, so that concurrent changes don't overwrite each other. If this id is
 *     empty, the leader skips the check. The leader also appends memberships itself, for example after a promotion
 * @param promotable the learners that the leader promotes to voters automatically once they have caught up. A new
 *     change that omits a learner from this set cancels its promotion. To replace a voter's disk, change the voter to a
 *     promotable learner
 * @param requiresCaughtUpVoters whether each new voter must already be a learner that has caught up. If false, a
 *     learner that has acknowledged one entry can become a voter. Until the new voter has caught up, the failure of
 *     another voter can prevent the group from committing entries
 * @param endpoints the network endpoints of new members, and of members that have moved, in the format of the transport
 *     ({@code host:port} for {@code NettyTransport}). All other members keep their endpoints
 * @param priorities the new election priorities of members, from 0 to {@link Membership#PRIORITY_MAX}. All other
 *     members keep their priorities
 * @param witnesses the new members that are witnesses. Current members keep their kind: to turn a witness into a normal
 *     member or the reverse, remove the member first, and add it again with an empty disk
 * @param data the new application data. Members without an entry keep their data, and so does the group if its new data
 *     is empty
 * @param version the version to {@linkplain Versions#finalized finalize}, which all members must support. The group keeps a
 *     higher one
 */
@MayGrow
public record MembershipChange(
    Optional<EntryId> expected,
    SortedSet<NodeId> voters,
    SortedSet<NodeId> learners,
    SortedSet<NodeId> promotable,
    boolean requiresCaughtUpVoters,
    SortedMap<NodeId, String> endpoints,
    SortedMap<NodeId, Integer> priorities,
    SortedSet<NodeId> witnesses,
    Membership.Data data,
    int version) {
  private static final int ENDPOINT_LENGTH_MAX = 1000;

  /** The encoded size of {@code requiresCaughtUpVoters} and {@code expected}. */
  private static final int HEADER_BYTES = 18;

  public MembershipChange(
      Optional<EntryId> expected,
      SortedSet<NodeId> voters,
      SortedSet<NodeId> learners,
      SortedSet<NodeId> promotable,
      boolean requiresCaughtUpVoters) {
    this(
        expected,
        voters,
        learners,
        promotable,
        requiresCaughtUpVoters,
        Collections.emptySortedMap(),
        Collections.emptySortedMap(),
        Collections.emptySortedSet(),
        Membership.Data.NONE,
        0);
  }

  public MembershipChange(
      Optional<EntryId> expected,
      SortedSet<NodeId> voters,
      SortedSet<NodeId> learners,
      boolean requiresCaughtUpVoters) {
    this(expected, voters, learners, Collections.emptySortedSet(), requiresCaughtUpVoters);
  }

  public MembershipChange {
    Objects.requireNonNull(expected, "expected");
    if (!learners.containsAll(promotable)) {
      throw new IllegalArgumentException("promotable members must be learners: " + promotable);
    }
    Membership target = new Membership(voters, Collections.emptySortedSet(), learners, promotable);
    voters = target.voters();
    learners = target.learners();
    promotable = target.promotable();
    if (voters.isEmpty()) {
      throw new IllegalArgumentException("a membership needs at least one voter");
    }
    for (Map.Entry<NodeId, String> endpoint : endpoints.entrySet()) {
      requireMember(target, endpoint.getKey(), "has an endpoint");
      int length = endpoint.getValue().length();
      if (length == 0 || length > ENDPOINT_LENGTH_MAX) {
        throw new IllegalArgumentException(
            "the endpoint of "
                + endpoint.getKey()
                + " must have 1 to "
                + ENDPOINT_LENGTH_MAX
                + " characters, but has "
                + length);
      }
    }
    for (Map.Entry<NodeId, Integer> priority : priorities.entrySet()) {
      requireMember(target, priority.getKey(), "has a priority");
      if (priority.getValue() < 0 || priority.getValue() > Membership.PRIORITY_MAX) {
        throw new IllegalArgumentException(
            "the priority of "
                + priority.getKey()
                + " must be 0 to "
                + Membership.PRIORITY_MAX
                + ", but is "
                + priority.getValue());
      }
    }
    witnesses.forEach(witness -> requireMember(target, witness, "is a witness"));
    data.members().keySet().forEach(node -> requireMember(target, node, "has data"));
    endpoints = Collections.unmodifiableSortedMap(new TreeMap<>(endpoints));
    priorities = Collections.unmodifiableSortedMap(new TreeMap<>(priorities));
    witnesses = Collections.unmodifiableSortedSet(new TreeSet<>(witnesses));
  }

  private static void requireMember(Membership target, NodeId node, String property) {
    if (!target.contains(node)) {
      throw new IllegalArgumentException(
          node + " " + property + ", but isn't a member after the change");
    }
  }

  /**
   * Returns a change that keeps all voters and learners, for example to change only priorities or endpoints. The leader
   * rejects the change if this membership is no longer the current one.
   */
  public static MembershipChange keepingMembers(EntryId id, Membership current) {
    return new MembershipChange(
        Optional.of(id), current.voters(), current.learners(), current.promotable(), true);
  }

  /**
   * Returns a change that adds a learner, which the leader promotes to a voter as soon as it has caught up. If the node is
   * already a member, only its endpoint changes.
   *
   * @param id the entry id of the current membership
   */
  public static MembershipChange adding(
      EntryId id, Membership current, NodeId node, String endpoint) {
    SortedSet<NodeId> learners = new TreeSet<>(current.learners());
    SortedSet<NodeId> promotable = new TreeSet<>(current.promotable());
    // Ignores outgoingVoters, because a voter that a joint configuration is removing must be added
    // again.
    if (!current.voters().contains(node) && !learners.contains(node)) {
      learners.add(node);
      promotable.add(node);
    }
    return new MembershipChange(Optional.of(id), current.voters(), learners, promotable, true)
        .withEndpoints(Map.of(node, endpoint));
  }

  /**
   * Returns a change that removes a node.
   *
   * @param id the entry id of the current membership
   * @throws IllegalArgumentException if the node is the only voter
   */
  public static MembershipChange removing(EntryId id, Membership current, NodeId node) {
    return new MembershipChange(
        Optional.of(id),
        without(node, current.voters()),
        without(node, current.learners()),
        without(node, current.promotable()),
        true);
  }

  private static SortedSet<NodeId> without(NodeId node, SortedSet<NodeId> nodes) {
    SortedSet<NodeId> others = new TreeSet<>(nodes);
    others.remove(node);
    return others;
  }

  /** Encodes the change, so that a follower can forward it to the leader. */
  public Bytes encode() {
    Bytes target =
        new Membership(
                voters,
                Collections.emptySortedSet(),
                learners,
                promotable,
                endpoints,
                priorities,
                witnesses,
                data,
                Versions.of(version),
                Collections.emptySortedMap())
            .encode();
    EntryId base = expected.orElse(EntryId.ZERO);
    ByteBuffer encoded = ByteBuffer.allocate(HEADER_BYTES + target.size());
    encoded.put((byte) (requiresCaughtUpVoters ? 1 : 0)).put((byte) (expected.isPresent() ? 1 : 0));
    encoded.putLong(base.term()).putLong(base.index());
    return Bytes.wrap(encoded.put(target.toByteArray()).array());
  }

  /** @throws IllegalArgumentException if the bytes aren't an encoded change */
  public static MembershipChange decode(Bytes encoded) {
    if (encoded.size() < HEADER_BYTES) {
      throw new IllegalArgumentException("truncated membership change: " + encoded);
    }
    byte[] bytes = encoded.toByteArray();
    ByteBuffer header = ByteBuffer.wrap(bytes);
    boolean requiresCaughtUpVoters = header.get() != 0;
    boolean hasExpected = header.get() != 0;
    EntryId base = new EntryId(header.getLong(), header.getLong());
    Membership target =
        Membership.decode(Bytes.wrap(Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length)));
    return new MembershipChange(
        hasExpected ? Optional.of(base) : Optional.empty(),
        target.voters(),
        target.learners(),
        target.promotable(),
        requiresCaughtUpVoters,
        target.endpoints(),
        target.priorities(),
        target.witnesses(),
        target.data(),
        target.version());
  }

  public MembershipChange withEndpoints(Map<NodeId, String> newEndpoints) {
    return with(new TreeMap<>(newEndpoints), priorities, witnesses, data);
  }

  public MembershipChange withPriorities(Map<NodeId, Integer> newPriorities) {
    return with(endpoints, new TreeMap<>(newPriorities), witnesses, data);
  }

  public MembershipChange withWitnesses(Collection<NodeId> newWitnesses) {
    return with(endpoints, priorities, new TreeSet<>(newWitnesses), data);
  }

  public MembershipChange withData(Membership.Data newData) {
    return with(endpoints, priorities, witnesses, newData);
  }

  public MembershipChange withVersion(int newVersion) {
    return new MembershipChange(
        expected,
        voters,
        learners,
        promotable,
        requiresCaughtUpVoters,
        endpoints,
        priorities,
        witnesses,
        data,
        newVersion);
  }

  private MembershipChange with(
      SortedMap<NodeId, String> newEndpoints,
      SortedMap<NodeId, Integer> newPriorities,
      SortedSet<NodeId> newWitnesses,
      Membership.Data newData) {
    return new MembershipChange(
        expected,
        voters,
        learners,
        promotable,
        requiresCaughtUpVoters,
        newEndpoints,
        newPriorities,
        newWitnesses,
        newData,
        version);
  }
}
