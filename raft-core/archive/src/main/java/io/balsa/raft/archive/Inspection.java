package io.balsa.raft.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The result of listing a timeline's objects for the leader's periodic check: the newest snapshot, the segments after it, and any
 * fork. The constructor blocks; the result is immutable.
 */
final class Inspection {
  /** The newest snapshot in the archive; empty if there is none, or it is incomplete. */
  final Optional<ArchivedObject> snapshot;

  /** The segments after the newest snapshot. */
  final Runs runs = new Runs();

  /** The highest index in any snapshot or segment. */
  final long lastIndex;

  final Optional<LogPoint> fork;

  /** The leaders that have uploaded the objects which were checked for a fork. */
  private final Set<Writer> writers = new HashSet<>();

  /**
   * Lists the archived segments after the newest snapshot, and searches for objects from a different log (a fork).
   *
   * @param gap an entry of the leader's log, before which the archive may lack entries
   * @param comparedIndex the objects through this entry are known to be from this log; 0 if none is
   */
  Inspection(
      TimelineReader reader, List<ArchivedObject> snapshots, Position gap, long comparedIndex)
      throws IOException {
    int count = snapshots.size();
    LogPoint base = count == 0 ? new LogPoint(0, 0) : snapshots.get(count - 1).last();
    // Without an earlier result, the search for a fork starts at the second newest snapshot. A copy
    // of the group may have written into a gap just before the newest snapshot.
    long from =
        comparedIndex != 0 || count < 2 ? comparedIndex : snapshots.get(count - 2).last().index();
    List<Position> known = new ArrayList<>(List.of(gap));
    Optional<ArchivedObject> newest = Optional.empty();
    for (ArchivedObject candidate : snapshots) {
      // Several snapshots can have the newest index: an idle group replaces a damaged snapshot with
      // another one at the same index.
      if (candidate.last().index() == base.index()) {
        var manifest = reader.complete(candidate);
        manifest.ifPresent(found -> known.add(Position.of(found.meta())));
        newest = manifest.isPresent() ? Optional.of(candidate) : newest;
      }
      if (candidate.last().index() > from) {
        writers.add(candidate.writer());
      }
    }
    Forks forks = new Forks(reader, known);
    reader.forEachSegment(
        Math.min(from, base.index()),
        segment -> {
          if (segment.last().index() > base.index()) {
            runs.add(segment);
          }
          if (segment.last().index() > from) {
            forks.compare(segment);
            writers.add(segment.writer());
          }
        });
    this.snapshot = newest;
    this.lastIndex = runs.lastOr(base).index();
    this.fork = forks.first();
  }

  boolean hasWriterForeignTo(List<Writer> recorded) {
    return writers.stream().anyMatch(writer -> writer.isForeignTo(recorded));
  }
}
