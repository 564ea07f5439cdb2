package io.balsa.kv.members;

import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.raft.model.Founding;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a member's cluster has begun empty in the place of an older one, and must therefore stop (decision 104). Pure.
 *
 * @param own what this member would answer on its peer port. It must have caught up
 * @param token its {@code --initial-cluster-token}
 * @param isFounder whether it has derived its ids from its flags
 */
public record Seniority(MembersResponse own, MemberId self, String token, boolean isFounder) {
  /**
   * A member of another Raft cluster.
   *
   * @param cluster its answer; only the ids if it has called, but couldn't be asked
   */
  public record Witness(MemberId id, List<String> peerUrls, MembersResponse cluster) {}

  /** Returns false for a cluster that began with data, such as a restored one. Nothing stops that. */
  public static boolean mayYield(long raftCluster, boolean isFounder) {
    return raftCluster != 0 && Founding.of(raftCluster).map(Founding::isBlank).orElse(isFounder);
  }

  public boolean yieldsTo(Witness witness) {
    MembersResponse other = witness.cluster();
    if (!mayYield(own.getRaftClusterId(), isFounder) || !isEvidence(witness)) {
      return false;
    }
    // Usually, only the older cluster has seen both members run. That depends on no clock.
    boolean ranThere = findSelf(other).filter(MemberList::isStarted).isPresent();
    boolean ranHere = findAt(own, witness.peerUrls()).filter(MemberList::isStarted).isPresent();
    if (ranHere && (!ranThere || other.getRaftClusterId() == 0)) {
      return false;
    }
    if (other.getClusterId() == own.getClusterId()) {
      return isOlder(other) || (ranThere && !ranHere && mayBeOlder(other));
    }
    // A restore, a forced cluster or a conversion has given the other cluster new ids.
    return isOlder(other) && hasSameToken(other) && (listsUs(other) || isRestoredAmongUs(other));
  }

  private boolean isEvidence(Witness witness) {
    MembersResponse other = witness.cluster();
    return other.getRaftClusterId() != own.getRaftClusterId()
        && !other.getIsDisplaced()
        // Without a Raft cluster, the witness is blank, or its restored data awaits a majority.
        && (other.getRaftClusterId() != 0 || hasData(other))
        && (!isEmpty(other) || isEmpty(own))
        && !own.getRemovedIdsList().contains(witness.id().value())
        && !own.getRemovedIdsList().contains(MemberId.ofInitial(witness.peerUrls(), token).value());
  }

  /** Compares the age of the data, so a restore of this cluster's own data is never older, whatever the clocks say. */
  private boolean isOlder(MembersResponse other) {
    return new DataOrigin(other.getDataOrigin())
        .ofCopyFrom(other.getRaftClusterId())
        .isOlderThan(own.getRaftClusterId());
  }

  /** Lets the data decide where the dates are missing, or contradict the member lists because a clock was wrong. */
  private boolean mayBeOlder(MembersResponse other) {
    return (founding(own).isPresent() || founding(other).isEmpty())
        && (other.hasRevision() ? other.getRevision() >= own.getRevision() : isEmpty(own));
  }

  /** Members that have joined often lack the token, so their flags show nothing. */
  private boolean hasSameToken(MembersResponse other) {
    return isFounder
        && own.getMembersList().stream().filter(this::isSelf).anyMatch(this::stemsFromToken)
        && (other.getTokenHash() == own.getTokenHash()
            || other.getMembersList().stream().anyMatch(this::stemsFromToken));
  }

  /** A place that was only added may be a mistyped address, which must not stop a store with data. */
  private boolean listsUs(MembersResponse other) {
    return findSelf(other)
            .filter(there ->
                MemberList.isStarted(there)
                    || JoinToken.hasNamed(other.getClusterId(), there)
                    || (isEmpty(own) && hasData(other)))
            .isPresent()
        && own.getMembersList().stream()
            .filter(MemberList::isStarted)
            .allMatch(member -> findAt(other, member.getPeerURLsList()).isPresent());
  }

  /** A forced cluster lists only the survivor, which is an initial member of this one. */
  private boolean isRestoredAmongUs(MembersResponse other) {
    return other.getDataOrigin() != 0
        && other.getMembersCount() > 0
        && other.getMembersList().stream()
            .allMatch(member ->
                findAt(own, member.getPeerURLsList()).filter(this::stemsFromToken).isPresent());
  }

  private boolean stemsFromToken(Member member) {
    return MemberId.ofInitial(member.getPeerURLsList(), token).value() == member.getID();
  }

  /** Returns the member that has this member's place in the other cluster: its address, and its name or none. */
  private Optional<Member> findSelf(MembersResponse other) {
    return own.getMembersList().stream()
        .filter(this::isSelf)
        .findFirst()
        .flatMap(here ->
            findAt(other, here.getPeerURLsList())
                .filter(there ->
                    !MemberList.isStarted(there) || there.getName().equals(here.getName())));
  }

  private boolean isSelf(Member member) {
    return member.getID() == self.value();
  }

  private static Optional<Member> findAt(MembersResponse cluster, List<String> urls) {
    return cluster.getMembersList().stream()
        .filter(member -> !Collections.disjoint(member.getPeerURLsList(), urls))
        .findFirst();
  }

  private static boolean isEmpty(MembersResponse cluster) {
    return cluster.hasRevision() && !hasData(cluster);
  }

  private static boolean hasData(MembersResponse cluster) {
    return cluster.getRevision() > 1;
  }

  private static Optional<Founding> founding(MembersResponse cluster) {
    return Founding.of(cluster.getRaftClusterId());
  }
}
