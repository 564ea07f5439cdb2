package io.balsa.kv.backup;

import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.util.Optional;

/**
 * Tells what a new history lacks of the archive: that of a restore, of {@code --force-new-cluster}, or of a promotion. Stateless;
 * the methods block.
 */
public final class NewHistory {
  private NewHistory() {}

  /** Describes the archived changes that don't precede an entry of a timeline. */
  public static Optional<String> loss(Archive archive, String timeline, long index)
      throws IOException {
    Optional<TimelineReader> owner = owner(archive);
    if (owner.isEmpty()) {
      return Optional.empty();
    }
    boolean hasAll = owner.get().id().equals(timeline) && owner.get().end().index() <= index;
    return hasAll ? Optional.empty() : Optional.of(describe(owner.get()));
  }

  /** Describes the archived changes that a survivor's log lacks. Its state may not know its timeline yet. */
  public static Optional<String> loss(Archive archive, EntryId last) throws IOException {
    Optional<TimelineReader> owner = owner(archive);
    boolean hasAll =
        owner.isEmpty()
            || (owner.get().end().index() <= last.index()
                && owner.get().head().endTerm() <= last.term());
    return hasAll ? Optional.empty() : Optional.of(describe(owner.get()));
  }

  private static Optional<TimelineReader> owner(Archive archive) throws IOException {
    return archive.ownership().owner().map(archive::read);
  }

  /** Returns why a cluster with this row must not take over an archive; empty if it may. */
  static Optional<String> obstacle(
      Ownership archive, TimelineRow own, boolean isForced, long nowMillis) {
    for (String id : archive.timelines()) {
      if (archive
          .head(id)
          .filter(head -> !head.timeline().history().equals(own.getHistory()))
          .isPresent()) {
        return Optional.of(
            "the archive contains another cluster's history: restore from it, or use an empty location");
      }
    }
    return archive
        .owner()
        .filter(owner -> !isForced && !owner.equals(own.getId()))
        .flatMap(archive::head)
        .filter(
            head ->
                nowMillis - head.provenMillis() <= ArchiverConfig.DEFAULT.proofAgeMax().toMillis())
        .map(
            head ->
                ("the archive belongs to timeline %s, whose cluster was running %d s ago. If this cluster is a rehearsal, do nothing."
                        + " Otherwise, stop that cluster, and add --force")
                    .formatted(head.timeline().id(), (nowMillis - head.provenMillis()) / 1000));
  }

  private static String describe(TimelineReader owner) throws IOException {
    return "the archive has later changes, in timeline %s through %s"
        .formatted(owner.id(), ArchivedRevisions.describe(owner, owner.end()));
  }
}
