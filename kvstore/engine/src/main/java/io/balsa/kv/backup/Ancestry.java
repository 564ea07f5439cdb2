package io.balsa.kv.backup;

import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineHead;
import io.balsa.raft.archive.TimelineReader;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The position of a state in an archive, which has one log (timeline) for the original cluster and one for each restore. Holds
 * the last entry that the state contains of its own timeline, and of each timeline from which it descends. Timelines reuse
 * indexes, so an index is only compared with those of the same timeline. Immutable.
 */
final class Ancestry {
  private final Map<String, Long> lastIndexes = new TreeMap<>();

  private Ancestry() {}

  /** Returns the position after an entry of an archived timeline. */
  static Ancestry of(Ownership archive, String timeline, long index) {
    Ancestry ancestry = new Ancestry();
    ancestry.add(archive, timeline, index);
    return ancestry;
  }

  /** Returns the position of a member whose log ends at an index. The archive may not know the member's timeline yet. */
  static Ancestry of(Ownership archive, TimelineRow row, long lastIndex) {
    Ancestry ancestry =
        of(archive, row.getId(), row.getEndIndex() == 0 ? lastIndex : row.getEndIndex());
    ancestry.add(archive, row.getParent(), row.getBranchIndex());
    return ancestry;
  }

  private void add(Ownership archive, String timeline, long index) {
    Optional<Timeline> archived = archive.head(timeline).map(TimelineHead::timeline);
    if (lastIndexes.putIfAbsent(timeline, index) == null && archived.isPresent()) {
      archived
          .get()
          .parent()
          .ifPresent(parent -> add(archive, parent, archived.get().branchIndex()));
    }
  }

  /** Returns whether this is the state's own timeline, or one from which it descends. */
  boolean includes(String timeline) {
    return lastIndexes.containsKey(timeline);
  }

  /** Returns whether the state contains all archived entries of a timeline. Blocks. */
  boolean contains(TimelineReader timeline) throws IOException {
    return timeline.end().index() <= lastIndexes.getOrDefault(timeline.id(), 0L);
  }
}
