package io.balsa.kv.backup;

import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineHead;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Tells what a new history lacks of the archive: that of a restore, of {@code --force-new-cluster}, or of a promotion. Stateless;
 * the methods block.
 */
public final class NewHistory {
  private static final String LATER = "the archive has later changes, ";

  private NewHistory() {}

  /** Describes the archived changes that don't precede an entry of a timeline. */
  public static Optional<String> loss(Archive archive, String timeline, long index)
      throws IOException {
    return loss(archive, timeline, index, "");
  }

  /** Like {@link #loss(Archive, String, long)}, for a cluster that already writes the timeline {@code except}. */
  static Optional<String> loss(Archive archive, String timeline, long index, String except)
      throws IOException {
    Ownership ownership = archive.ownership();
    Optional<Timeline> own = ownership.head(timeline).map(TimelineHead::timeline);
    List<String> later = new ArrayList<>();
    for (String id : ownership.timelines()) {
      Ownership.Role role = ownership.role(id);
      long included =
          id.equals(timeline)
              ? index
              : own.filter(child -> child.parent().equals(Optional.of(id)))
                  .map(Timeline::branchIndex)
                  .orElse(0L);
      if ((role == Ownership.Role.OWNER || role == Ownership.Role.CANDIDATE)
          && !id.equals(except)
          && archive.read(id).end().index() > included) {
        later.add(describe(archive.read(id)));
      }
    }
    return later.isEmpty() ? Optional.empty() : Optional.of(LATER + String.join(" and ", later));
  }

  /** Describes the archived changes that a survivor's log lacks. Its state may not know its timeline yet. */
  public static Optional<String> loss(Archive archive, EntryId last) throws IOException {
    Optional<TimelineReader> owner = owner(archive);
    boolean hasAll =
        owner.isEmpty()
            || (owner.get().end().index() <= last.index()
                && owner.get().head().endTerm() <= last.term());
    return hasAll ? Optional.empty() : Optional.of(LATER + describe(owner.get()));
  }

  private static Optional<TimelineReader> owner(Archive archive) throws IOException {
    return archive.ownership().owner().map(archive::read);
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

  /** Returns empty only if a head shows that its cluster has been silent. */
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
