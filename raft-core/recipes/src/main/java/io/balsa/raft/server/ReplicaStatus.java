package io.balsa.raft.server;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.Role;
import io.balsa.raft.spi.Snapshot;
import java.util.List;

/**
 * The state of one replica. Most components are those of {@link io.balsa.raft.NodeStatus}.
 *
 * @param isReady whether the replica has just served a linearizable read: its group has a majority, and it has caught up
 * @param isStopped whether the replica has failed, or can't be opened
 * @param last the last entry of the log
 */
public record ReplicaStatus(
    NodeId host,
    GroupId group,
    Role role,
    Participation participation,
    boolean isReady,
    boolean isStopped,
    EntryId last,
    long appliedIndex,
    EntryId membershipId,
    Membership membership,
    List<Snapshot.Transfer> snapshotTransfers) {

  static ReplicaStatus unopened(NodeId host, GroupId group) {
    EntryId none = EntryId.ZERO;
    return new ReplicaStatus(
        host,
        group,
        Role.FOLLOWER,
        Participation.BLANK,
        false,
        true,
        none,
        0,
        none,
        Membership.NONE,
        List.of());
  }

  /** Whether this replica leads, and a majority has just confirmed it. */
  public boolean isLeader() {
    return role == Role.LEADER && isReady;
  }

  boolean takesPart() {
    return participation == Participation.MEMBER && !isStopped;
  }

  MembershipChange unchanged() {
    return MembershipChange.keepingMembers(membershipId, membership);
  }

  @Override
  public String toString() {
    return "%s %s, %s, applied %d of %d, %s%s"
        .formatted(
            group,
            isStopped ? "STOPPED (see the host's log)" : takesPart() ? role : participation,
            isReady ? "ready" : "not ready",
            appliedIndex,
            last.index(),
            membership,
            snapshotTransfers.isEmpty() ? "" : ", snapshots " + snapshotTransfers);
  }
}
