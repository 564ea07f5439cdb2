package io.balsa.kv.members;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.request.MemberDirectory;
import io.balsa.kv.request.Replica;
import io.balsa.raft.model.Membership;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The committed member list, as far as this member knows it. Until the log of a new member has reached the entry that
 * added it, this is the list that the member knew at its start. Thread-safe.
 */
public final class ClusterMembers implements MemberDirectory {
  private final MemberId self;
  private final Replica replica;
  private final MemberList atStart;
  private final InitialCluster founders;

  /** The latest result of decoding the committed membership. */
  private volatile MemberList decoded = new MemberList(Membership.NONE);

  public ClusterMembers(
      MemberId self, MemberList atStart, InitialCluster founders, Replica replica) {
    this.self = self;
    this.replica = replica;
    this.atStart = atStart;
    this.founders = founders;
  }

  MemberList list() {
    MemberList committed = committed();
    boolean isKnown =
        committed.membership().contains(self.toNodeId()) || committed.wasRemoved(self);
    return isKnown ? committed : atStart;
  }

  /**
   * Returns the members of {@link #list}, with the later additions and names in the log. After a restart, a member doesn't know how much of its
   * log is committed, but a name there proves that its member has run.
   */
  List<Member> includingUncommitted() {
    Map<Long, Member> byId = new LinkedHashMap<>();
    for (MemberList list : List.of(list(), new MemberList(replica.status().membership()))) {
      list.members().forEach(member -> byId.put(member.getID(), member));
    }
    return List.copyOf(byId.values());
  }

  /** Returns the newest list that this member knows to be committed; empty while it knows none. */
  MemberList committed() {
    MemberList list = decoded;
    Membership now = replica.status().committedMembership();
    if (list.membership() != now) {
      list = new MemberList(now);
      decoded = list;
    }
    return list;
  }

  @Override
  public List<Member> members() {
    return list().members();
  }

  @Override
  public String nameOf(Member member) {
    return MemberList.isStarted(member)
        ? member.getName()
        : founders.peerUrls().keySet().stream()
            .filter(name -> founders.memberId(name).value() == member.getID())
            .findFirst()
            .orElse("");
  }

  @Override
  public boolean isPendingVoter(MemberId id) {
    return list().isPendingVoter(id);
  }

  /** Returns whether the member is a learner. Cheap enough for every call of a client. */
  @Override
  public boolean isLearner(MemberId id) {
    MemberList list = committed();
    return !list.membership().learners().isEmpty() && list.isLearner(id);
  }
}
