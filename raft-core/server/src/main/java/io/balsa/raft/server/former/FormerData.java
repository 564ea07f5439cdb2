package io.balsa.raft.server.former;

import java.time.Instant;
import java.util.Optional;

/**
 * A copy that a host has kept of a replica, or of its whole directory. It may have commands that its group has lost.
 *
 * @param name identifies the copy on its host, and names its folder in {@code superseded/}
 * @param group the name of the group, or its id such as {@code g7} if the name is lost. Empty for a copy of all groups
 * @param time when the host has made the copy
 */
public record FormerData(
    String name, Optional<String> group, Reason reason, Instant time, long sizeBytes) {

  /** Why the host has kept the data. Later releases may add constants. */
  public enum Reason {
    /** A majority that runs on older copies of its disks continues without some of the replica's commands. */
    OUTVOTED,
    /** The replica was deleted from this host without proof that its group has its history. */
    UNPROVEN,
    /** The group has all commands that the replica knew to be committed, but has replaced the entries after them. */
    UNCOMMITTED,
    /** A recovery from a lost majority has continued without the replica. */
    RECOVERY,
    /** The replica was damaged, or had diverged. Its group has all its commands. The copy may be incomplete. */
    DAMAGED,
    /** A snapshot from a restarted replica has replaced a state that was too old for a comparison. */
    UNCOMPARED,
    /** The log of all replicas was damaged, and the groups have all its commands. The copy has only that log. */
    DAMAGED_LOG,
    /**
     * The log of all replicas was damaged, and a group may lack some of its commands. The copy has all data of the host. It
     * becomes {@link #DAMAGED_LOG} if the host can prove that none does.
     */
    DAMAGED_LOG_UNPROVEN,
    /** The reason is lost, for example because a crash has interrupted the copy. */
    UNKNOWN;

    /** Returns whether a group may have lost commands without an operator's consent, so that the host never deletes the copy. */
    public boolean awaitsOperator() {
      return switch (this) {
        case OUTVOTED, UNPROVEN, DAMAGED_LOG_UNPROVEN, UNKNOWN -> true;
        case UNCOMMITTED, RECOVERY, DAMAGED, UNCOMPARED, DAMAGED_LOG -> false;
      };
    }
  }
}
