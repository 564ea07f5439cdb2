package io.balsa.kv.backup;

import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.TimelineHead;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Determines which archived changes a cluster lacks after a restore, {@code --force-new-cluster}, or the promotion of a standby.
 * Stateless; the methods block.
 */
public final class NewHistory {
  private static final String LATER = "the archive has later changes, ";

  private NewHistory() {}

  /**
   * Returns why a new cluster must not begin with the surviving member's data: the archive has later changes, or can't be
   * compared.
   *
   * @param archive empty if no URL is set
   * @param row the survivor's timeline after the entry {@code last}
   */
  public static Optional<String> refusalOfSurvivor(
      Optional<Archive> archive, TimelineRow row, EntryId last) {
    boolean isArchived = TimelineTable.isOpen(row) && row.getIsArchived() && !row.getIsOff();
    try {
      if (isArchived && (archive.isEmpty() || !archive.get().timelineIds().contains(row.getId()))) {
        return Optional.of(
            "this cluster has archived timeline %s, which --balsa-backup-url doesn't lead to. Correct that flag"
                .formatted(row.getId()));
      }
      return archive.isEmpty() ? Optional.empty() : compare(archive.get(), row, last);
    } catch (IOException e) {
      return Optional.of(
          "can't tell whether the archive has later changes than this member: "
              + e.getMessage()
              + ". Check --balsa-backup-url, --balsa-backup-key-file and the credentials");
    }
  }

  /** Describes the archived changes that a cluster loses if it continues from this index of an archived log (timeline). */
  public static Optional<String> loss(Archive archive, String timeline, long index)
      throws IOException {
    Ownership ownership = archive.ownership();
    return changes(
            archive, ownership, ownership.timelines(), Ancestry.of(ownership, timeline, index))
        .map(LATER::concat);
  }

  /** Describes the changes that other clusters have written to the archive, and that the running cluster with this row lacks. */
  static Optional<String> loss(Archive archive, TimelineRow row) throws IOException {
    Ownership ownership = archive.ownership();
    return changes(
            archive, ownership, ownership.timelines(), Ancestry.of(ownership, row, Long.MAX_VALUE))
        .map(LATER::concat);
  }

  /**
   * Compares a survivor with the archive. Only its own timeline can show that it is behind. The later changes of its ancestors were given
   * up by the restore or promotion that created its cluster, and the indexes of other timelines mean nothing to it.
   *
   * @param row the survivor's timeline after the entry {@code last}
   */
  private static Optional<String> compare(Archive archive, TimelineRow row, EntryId last)
      throws IOException {
    Ownership ownership = archive.ownership();
    if (TimelineTable.isOpen(row) && ownership.timelines().contains(row.getId())) {
      TimelineReader own = archive.read(row.getId());
      // If the archive has a higher term, a later leader has replaced an unknown number of the
      // survivor's last entries, so its index proves nothing.
      if (own.head().endTerm() > last.term() || own.end().index() > last.index()) {
        return Optional.of(
            "this member is behind: %s%s. Use 'balsactl restore --timeline=%s' to keep them"
                .formatted(LATER, describe(own), own.id()));
      }
    }
    if (ownership.successor().equals(Optional.of(row.getId()))) {
      return Optional.empty(); // No other timeline was written since this one began.
    }
    Ancestry ancestry = Ancestry.of(ownership, row, last.index());
    List<String> others =
        ownership.timelines().stream().filter(id -> !ancestry.includes(id)).toList();
    return changes(archive, ownership, others, ancestry)
        .map(
            ("the histories differ: the archive has changes %s, which another cluster has written. Balsa can't tell which"
                    + " of the two your clients have used. 'balsactl backup status' shows the periods")
                ::formatted);
  }

  private static Optional<String> changes(
      Archive archive, Ownership ownership, List<String> timelines, Ancestry kept)
      throws IOException {
    List<String> later = new ArrayList<>();
    for (String id : timelines) {
      Ownership.Role role = ownership.role(id);
      if ((role == Ownership.Role.OWNER || role == Ownership.Role.CANDIDATE)
          && !kept.contains(archive.read(id))) {
        later.add(describe(archive.read(id)));
      }
    }
    return later.isEmpty() ? Optional.empty() : Optional.of(String.join(" and ", later));
  }

  /** Returns why a cluster with this row must not take over an archive; empty if it may. */
  static Optional<String> obstacle(
      Ownership archive, TimelineRow own, boolean isForced, long nowMillis) throws IOException {
    for (String id : archive.timelines()) {
      if (archive
          .head(id)
          .filter(head -> !head.timeline().history().equals(own.getHistory()))
          .isPresent()) {
        return Optional.of(
            "the archive contains another cluster's history: restore from it, or use an empty location");
      }
    }
    Optional<UnsupportedFormatException> foreign = archive.foreignFormat();
    if (foreign.isPresent()) {
      return Optional.of(String.valueOf(foreign.get().getMessage()));
    }
    for (String id : isForced ? List.<String>of() : archive.timelines()) {
      Ownership.Role role = archive.role(id);
      boolean mayWrite = role != Ownership.Role.FORMER && role != Ownership.Role.REHEARSAL;
      Optional<String> life =
          mayWrite && !id.equals(own.getId())
              ? signOfLife(archive.head(id), nowMillis)
              : Optional.empty();
      if (life.isPresent()) {
        return Optional.of(
            ("the archive is used by timeline %s, whose cluster %s. If this cluster is a rehearsal, do nothing."
                    + " Otherwise, stop any other cluster, and then wait two minutes or add --force")
                .formatted(id, life.get()));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns why the cluster that wrote an archived log may still be running. Empty only if its {@link TimelineHead} shows that it
   * has archived nothing recently.
   */
  private static Optional<String> signOfLife(Optional<TimelineHead> head, long nowMillis) {
    if (head.isEmpty()) {
      return Optional.of("may be running: its head is missing or damaged");
    }
    long ageMillis = nowMillis - Math.max(head.get().provenMillis(), head.get().end().timeMillis());
    return ageMillis <= ArchiverConfig.DEFAULT.proofAgeMax().toMillis()
        ? Optional.of("was running " + Math.max(0, ageMillis / 1000) + " s ago")
        : Optional.empty();
  }

  private static String describe(TimelineReader owner) throws IOException {
    return "in timeline %s through %s"
        .formatted(owner.id(), ArchivedRevisions.describe(owner, owner.end()));
  }
}
