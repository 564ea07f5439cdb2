package io.balsa.kv.members;

import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MemberListData;
import io.balsa.kv.request.MemberDirectory;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A Raft membership as the member list of etcd's API. Immutable.
 *
 * <p>The data of each member is its {@link Member} message with the name and the URLs. The data of the group is a
 * {@link MemberListData}. A member that was added as a voter is a <em>pending voter</em> until it has
 * caught up: etcd's API shows a voter, but Raft has a promotable learner, which counts towards no quorum.
 */
public final class MemberList implements MemberDirectory {
  /** The number of removed ids that are kept. A member that was removed earlier is refused as unknown. */
  private static final int REMOVED_MAX = 256;

  private final Membership membership;
  private final List<Member> members;
  private final List<MemberId> removed;

  public MemberList(Membership membership) {
    this.membership = membership;
    this.members = membership.members().stream().map(this::decode).toList();
    this.removed =
        decodeGroup(membership.data()).getRemovedIdsList().stream().map(MemberId::new).toList();
  }

  /** Returns the first membership of a cluster with these voters. */
  public static Membership initial(Collection<Member> voters) {
    return membershipOf(voters, List.of());
  }

  /** Returns the first membership of a cluster with one voter. The others are pending voters, which copy its data. */
  public static Membership initial(Member voter, List<Member> pending) {
    Membership all =
        membershipOf(
            Stream.concat(
                    Stream.of(voter),
                    pending.stream().map(member -> member.toBuilder().setIsLearner(true).build()))
                .toList(),
            List.of());
    return all.withMembers(all.voters(), all.outgoingVoters(), all.learners(), all.learners());
  }

  /** Returns the membership of these voters and learners. */
  public static Membership membershipOf(Collection<Member> members, List<MemberId> removed) {
    SortedSet<NodeId> voters = new TreeSet<>();
    SortedSet<NodeId> learners = new TreeSet<>();
    SortedMap<NodeId, Bytes> data = new TreeMap<>();
    Map<NodeId, String> endpoints = new TreeMap<>();
    for (Member member : members) {
      (member.getIsLearner() ? learners : voters).add(node(member));
      data.put(node(member), encode(member));
      endpoints.put(node(member), endpoint(member));
    }
    return new Membership(voters, new TreeSet<>(), learners)
        .withEndpoints(endpoints)
        .withData(new Membership.Data(data, encodeRemoved(removed)));
  }

  Membership membership() {
    return membership;
  }

  @Override
  public List<Member> members() {
    return members;
  }

  @Override
  public boolean isLearner(MemberId id) {
    return membership.isNonVotingLearner(id.toNodeId()) && !isPendingVoter(id);
  }

  @Override
  public boolean isPendingVoter(MemberId id) {
    return membership.promotable().contains(id.toNodeId());
  }

  boolean isOnlyVoter(MemberId id) {
    return !membership.isJoint() && membership.voters().equals(Set.of(id.toNodeId()));
  }

  /** Returns whether the member has left. During its removal, a voter is still a member. */
  public boolean wasRemoved(MemberId id) {
    return removed.contains(id) && !membership.contains(id.toNodeId());
  }

  List<MemberId> removed() {
    return removed.stream().filter(this::wasRemoved).toList();
  }

  /** Returns whether a member has ever caught up with its cluster. Until then, it has no name. */
  public static boolean isStarted(Member member) {
    return !member.getName().isEmpty();
  }

  /** Returns the encoded list of removed member ids, extended by further ids. Raft's membership stores it as the group's data. */
  Bytes removedAnd(List<MemberId> further) {
    return encodeRemoved(Stream.concat(removed.stream(), further.stream()).distinct().toList());
  }

  private static Bytes encodeRemoved(List<MemberId> all) {
    List<MemberId> newest = all.subList(Math.max(0, all.size() - REMOVED_MAX), all.size());
    MemberListData.Builder data = MemberListData.newBuilder();
    newest.forEach(id -> data.addRemovedIds(id.value()));
    return Bytes.wrap(data.build().toByteArray());
  }

  /** Returns the user or the client certificate that has requested the latest change; empty if there is none. */
  public String requester() {
    return decodeGroup(membership.data()).getRequester();
  }

  /** Adds the {@link #requester} to a change of this list. */
  MembershipChange requestedBy(String user, MembershipChange change) {
    Membership.Data data = change.data();
    MemberListData group = decodeGroup(data.group().size() == 0 ? membership.data() : data);
    byte[] named = group.toBuilder().setRequester(Stamp.truncate(user)).build().toByteArray();
    return change.withData(new Membership.Data(data.members(), Bytes.wrap(named)));
  }

  private static MemberListData decodeGroup(Membership.Data data) {
    try {
      return MemberListData.parseFrom(data.group().toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new DataCorruptionException("the data of the member list is damaged", e);
    }
  }

  public static NodeId node(Member member) {
    return new MemberId(member.getID()).toNodeId();
  }

  /** Returns the member's peer URLs as one comma-separated string, as Raft's transport expects them. */
  public static String endpoint(Member member) {
    return MemberUrls.endpoint(member.getPeerURLsList().stream().map(URI::create).toList());
  }

  /** Encodes a member for Raft's membership. Omits the id and the role, which the membership itself contains. */
  static Bytes encode(Member member) {
    return Bytes.wrap(member.toBuilder().clearID().clearIsLearner().build().toByteArray());
  }

  private Member decode(NodeId node) {
    MemberId id = MemberId.of(node);
    Bytes data = membership.data().members().getOrDefault(node, Bytes.EMPTY);
    try {
      return Member.newBuilder()
          .mergeFrom(data.toByteArray())
          .setID(id.value())
          .setIsLearner(isLearner(id))
          .build();
    } catch (InvalidProtocolBufferException e) {
      throw new DataCorruptionException("the data of member " + id + " is damaged", e);
    }
  }
}
