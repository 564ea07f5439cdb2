package io.balsa.kv.backup;

import io.balsa.raft.archive.Archive;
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
    Ownership ownership = archive.ownership();
    for (String id : ownership.timelines()) {
      if (ownership.role(id) == Ownership.Role.OWNER) {
        return Optional.of(archive.read(id));
      }
    }
    return Optional.empty();
  }

  private static String describe(TimelineReader owner) throws IOException {
    return "the archive has later changes, in timeline %s through %s"
        .formatted(owner.id(), ArchivedRevisions.describe(owner, owner.end()));
  }
}
