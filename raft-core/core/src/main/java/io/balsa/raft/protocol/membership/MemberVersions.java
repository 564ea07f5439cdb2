package io.balsa.raft.protocol.membership;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.replication.Progress;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Copies the versions that the followers report in their heartbeat responses into the membership. There, they outlast
 * the leader, and are known while a member is down. A group whose members all have version 0 records nothing.
 */
public final class MemberVersions {
  private MemberVersions() {}

  /** Returns the membership with the reported versions, unless it already has them. */
  public static Optional<Membership> updated(
      Membership current, NodeId leader, int leaderVersion, Map<NodeId, Progress> followers) {
    Membership next = with(current, current, leader, leaderVersion);
    for (Map.Entry<NodeId, Progress> peer : followers.entrySet()) {
      next = with(current, next, peer.getKey(), peer.getValue().version());
    }
    return next.versions().equals(current.versions()) ? Optional.empty() : Optional.of(next);
  }

  private static Membership with(Membership current, Membership next, NodeId member, int reported) {
    int recorded = next.versions().getOrDefault(member, next.versions().isEmpty() ? 0 : -1);
    // A member below the group's version can't lower it: the log may contain newer commands.
    if (reported == recorded
        || reported < 0
        || current.isWitness(member)
        || reported < current.version()) {
      return next;
    }
    Map<NodeId, Integer> versions = new TreeMap<>(next.versions());
    versions.put(member, reported);
    return next.withVersions(versions);
  }

  /** Returns false for a learner that is about to stop because of its version, and so must not become a voter. */
  public static boolean isRecentEnough(Membership current, NodeId learner, Progress progress) {
    return current.isWitness(learner) || Math.max(0, progress.version()) >= current.version();
  }
}
