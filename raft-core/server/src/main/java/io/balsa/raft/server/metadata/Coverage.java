package io.balsa.raft.server.metadata;

import io.balsa.raft.server.wire.ClusterWire.GroupEnd;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.time.Instant;
import java.util.stream.Stream;

/** Whether an archive has all commands that a deleted group has acknowledged, according to the reports of the group's hosts. */
public enum Coverage {
  COMPLETE,
  /** A host that may have acknowledged further commands hasn't reported, for example because it has lost its disk. */
  UNKNOWN,
  /** A host has applied a command that the archive lacks. */
  LACKING;

  /** @param archivedIndex the last entry of the group's timeline in the archive */
  public static Coverage of(Metadata metadata, GroupRecord group, long archivedIndex) {
    GroupEnd end = endOf(group);
    if (end.getLastCommand() > archivedIndex) {
      return LACKING;
    }
    boolean haveAllReported =
        Stream.concat(group.getPlacesList().stream(), group.getFormerPlacesList().stream())
            .allMatch(
                host -> end.getHostsList().contains(host) || metadata.host(host).getWitness());
    return haveAllReported && end.getHostsCount() > 0 && end.getBound() <= archivedIndex
        ? COMPLETE
        : UNKNOWN;
  }

  /** Returns the reports since the group's last deletion. An undeletion raises the generation, and so voids the earlier ones. */
  public static GroupEnd endOf(GroupRecord group) {
    return group.getEnd().getGeneration() == group.getGeneration()
        ? group.getEnd()
        : GroupEnd.newBuilder().setGeneration(group.getGeneration()).build();
  }

  /**
   * Returns whether a restore to a moment beyond the archive's end needs the administrator's consent. A request for all commands
   * needs none without evidence of a loss, because a lost cluster can't tell what it had acknowledged.
   */
  public boolean needsConsent(long restoreMillis) {
    return this == LACKING || (this == UNKNOWN && restoreMillis != Restores.ALL_COMMANDS);
  }

  /** Describes what is missing from an archive that ends at this time. */
  public String describe(long endMillis) {
    return "ends at %s, and %s"
        .formatted(
            Instant.ofEpochMilli(endMillis),
            this == LACKING
                ? "lacks later commands that the group has applied"
                : "may lack later commands");
  }
}
