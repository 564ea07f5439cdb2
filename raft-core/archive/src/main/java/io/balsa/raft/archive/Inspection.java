package io.balsa.raft.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What one listing of a timeline tells its leader. The constructor blocks; the result is immutable. */
final class Inspection {
  /** The newest snapshot, unless it is incomplete. */
  final Optional<ArchivedObject> snapshot;

  /** The segments after the newest snapshot. */
  final Runs runs = new Runs();

  /** The last entry of any object. */
  final long lastIndex;

  final Optional<LogPoint> fork;

  /** The writers of the compared objects. */
  private final Set<Writer> writers = new HashSet<>();

  /**
   * @param gap an entry of the leader's log, before which the archive may lack entries
   * @param comparedIndex the objects through this entry are known to be from this log; 0 if none is
   */
  Inspection(
      TimelineReader reader, List<ArchivedObject> snapshots, Position gap, long comparedIndex)
      throws IOException {
    int count = snapshots.size();
    LogPoint base = count == 0 ? new LogPoint(0, 0) : snapshots.get(count - 1).last();
    // A copy may have written just before the newest snapshot, into the gap that it has closed.
    long from =
        comparedIndex != 0 || count < 2 ? comparedIndex : snapshots.get(count - 2).last().index();
    List<Position> known = new ArrayList<>(List.of(gap));
    Optional<ArchivedObject> newest = Optional.empty();
    for (ArchivedObject candidate : snapshots) {
      // The repair of an idle group's snapshot has the same index.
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
