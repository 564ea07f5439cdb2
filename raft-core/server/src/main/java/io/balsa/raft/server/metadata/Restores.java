package io.balsa.raft.server.metadata;

import io.balsa.raft.model.Membership;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord.Phase;
import java.util.List;
import java.util.Optional;

/**
 * Interprets the records of restores. Until a restored group starts, its record is an <i>attempt</i>: it has the state of a deleted
 * group, so no host runs it, and it doesn't count among the groups of its name.
 *
 * <pre>
 * BUILDING ──► BUILT ──► (the former group stops) ──► STARTED
 *    │           │                  ├──► OUTDATED, and a second attempt is BUILDING
 *    └───────────┴──────────────────┴──► FAILED, and the former group returns
 * </pre>
 */
public final class Restores {
  /** The moment with which a restore asks for all commands. */
  public static final long ALL_COMMANDS = Long.MAX_VALUE;

  private static final int DETAIL_CHARS_MAX = 500;

  private Restores() {}

  public static boolean isAttempt(GroupRecord group) {
    return group.hasRestore() && group.getRestore().getPhase() != Phase.STARTED;
  }

  /** Returns whether the cluster has yet to start or to undo this restore. */
  public static boolean isPending(GroupRecord group) {
    return isAttempt(group) && group.getState() == GroupRecord.State.DELETED;
  }

  public static List<GroupRecord> pending(Metadata metadata) {
    return metadata.groups().values().stream().filter(Restores::isPending).toList();
  }

  public static Optional<GroupRecord> pending(Metadata metadata, String name) {
    return pending(metadata).stream().filter(group -> group.getName().equals(name)).findAny();
  }

  /** Returns the host that reads the archive. */
  public static String builder(GroupRecord attempt) {
    return attempt.getPlaces(0);
  }

  /** Returns the membership with which a restored group begins. Its only voter reads the archive. */
  public static Membership firstMembership(GroupRecord group) {
    return Membership.decode(Protobuf.unwrap(group.getFirstMembership()));
  }

  /** Describes what a pending restore does. */
  public static Problem progress(GroupRecord attempt) {
    return attempt.getRestore().getPhase() == Phase.BUILDING
        ? Problem.of(Cause.RESTORE_BUILDING).withGroup(attempt.getName()).withHost(builder(attempt))
        : Problem.of(Cause.RESTORE_SWITCHING).withGroup(attempt.getName());
  }

  public static GroupRecord failed(GroupRecord attempt, Cause cause, String detail) {
    RestoreRecord.Builder failure =
        attempt.getRestore().toBuilder()
            .setPhase(Phase.FAILED)
            .setFailureCause(cause.name())
            .setFailure(detail.substring(0, Math.min(detail.length(), DETAIL_CHARS_MAX)));
    return attempt.toBuilder().setRestore(failure).build();
  }

  public static Problem failure(GroupRecord attempt) {
    RestoreRecord restore = attempt.getRestore();
    return Problem.of(Obstacles.causeOf(restore.getFailureCause(), Cause.RESTORE_ABANDONED))
        .withGroup(attempt.getName())
        .withHost(builder(attempt))
        .withDetail(restore.getFailure());
  }
}
