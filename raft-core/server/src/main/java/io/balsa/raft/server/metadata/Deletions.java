package io.balsa.raft.server.metadata;

import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.wire.ClusterWire.GroupEnd;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Deletes and undeletes the records of groups, and tells which deleted groups must outlive the retention. */
public record Deletions(Metadata metadata) {
  /** Returns the record of the deleted group. The deletion times of one name ascend, even if a clock goes back. */
  public GroupRecord deleted(GroupRecord group, long nowMillis) {
    long latest = ofName(group).mapToLong(GroupRecord::getDeletedMillis).max().orElse(0);
    return group.toBuilder()
        .setState(State.DELETED)
        .setDeletedMillis(Math.max(nowMillis, latest + 1))
        .build();
  }

  /**
   * Lists all hosts as possible holders of a replica, because a move may have been under way at the deletion. Each host that
   * still has a replica then opens it.
   */
  public GroupRecord undeleted(GroupRecord group) {
    GroupRecord live =
        group.toBuilder().setState(State.LIVE).addAllHolders(metadata.hosts().keySet()).build();
    return Placement.withPlaces(live, group.getPlacesList());
  }

  /** Returns why a deleted group's data doesn't expire with the retention. */
  public Optional<Cause> whyKept(GroupRecord group) {
    GroupEnd end = Coverage.endOf(group);
    if (awaitsReplacement(group)) {
      return Optional.of(Cause.KEPT_FOR_REPLACEMENT);
    } else if (new Declarations(metadata).isRedeclared(group)) {
      return Optional.of(Cause.GROUP_REDECLARED);
    }
    return group.getHoldersCount() == 0 && end.getLastCommand() > end.getArchived()
        ? Optional.of(Cause.KEPT_UNARCHIVED)
        : Optional.empty();
  }

  /** Returns whether a restore or an import was to succeed this group, and no successor has ever served on all its hosts. */
  private boolean awaitsReplacement(GroupRecord group) {
    List<GroupRecord> later =
        ofName(group)
            .filter(other ->
                other.getState() == State.LIVE
                    || Restores.isPending(other)
                    || other.getDeletedMillis() > group.getDeletedMillis())
            .toList();
    boolean mayHaveServed =
        Metadata.hasEverSettled(group)
            || !hasSource(group)
            || Coverage.endOf(group).getLastCommand() > 0;
    return mayHaveServed
        && later.stream().anyMatch(Deletions::hasSource)
        && later.stream().noneMatch(Metadata::hasEverSettled);
  }

  private static boolean hasSource(GroupRecord group) {
    return group.hasRestoreMillis() || !group.getImporter().isEmpty();
  }

  /** Returns the other records with this name, including the attempts of restores. */
  private Stream<GroupRecord> ofName(GroupRecord group) {
    return metadata.groups().values().stream()
        .filter(other -> other.getName().equals(group.getName()) && other.getId() != group.getId());
  }
}
