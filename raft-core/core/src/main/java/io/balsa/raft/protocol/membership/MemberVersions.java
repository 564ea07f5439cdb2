package io.balsa.raft.protocol.membership;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.replication.Progress;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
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
    Versions next = with(current, current.versions(), leader, leaderVersion);
    for (Map.Entry<NodeId, Progress> peer : followers.entrySet()) {
      OptionalInt reported = peer.getValue().version();
      if (reported.isPresent()) {
        next = with(current, next, peer.getKey(), reported.getAsInt());
      }
    }
    next = withInitialVersion(current, next);
    return next == current.versions() ? Optional.empty() : Optional.of(current.withVersions(next));
  }

  private static Versions with(Membership current, Versions versions, NodeId member, int reported) {
    boolean isRecorded =
        versions.members().isEmpty()
            ? reported == 0
            : Objects.equals(versions.members().get(member), reported);
    if (isRecorded || !current.contains(member) || current.isWitness(member)) {
      return versions;
    }
    Map<NodeId, Integer> members = new TreeMap<>(versions.members());
    members.put(member, reported);
    return versions.withMembers(members);
  }

  /** Finalizes the first version of a new group, once all members have reported theirs. */
  private static Versions withInitialVersion(Membership current, Versions versions) {
    if (versions.initialMax().isEmpty()) {
      return versions;
    }
    int lowest = versions.initialMax().getAsInt();
    for (NodeId member : current.members()) {
      // Waits for no further reports once the lowest version is 0. They might never appear, because
      // no versions are recorded while all members have version 0.
      if (lowest > 0 && !current.isWitness(member)) {
        Integer reported = versions.members().get(member);
        if (reported == null) {
          return versions;
        }
        lowest = Math.min(lowest, reported);
      }
    }
    return versions.withFinalized(lowest);
  }

  /**
   * Returns whether a learner's state machine is new enough for the group's version. Otherwise, the learner is about to stop, and
   * must not become a voter.
   */
  public static boolean isRecentEnough(Membership current, NodeId learner, Progress progress) {
    return current.isWitness(learner) || progress.version().orElse(0) >= current.version();
  }
}
