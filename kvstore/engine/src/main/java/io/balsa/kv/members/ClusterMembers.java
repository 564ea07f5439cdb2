package io.balsa.kv.members;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.request.MemberDirectory;
import io.balsa.kv.request.Replica;
import io.balsa.raft.model.Membership;
import java.util.List;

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
