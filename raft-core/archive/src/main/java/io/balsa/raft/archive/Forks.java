package io.balsa.raft.archive;

import io.balsa.raft.archive.ObjectCodec.SegmentBody;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the place from which two logs share a timeline, as after the start of a copied disk. Both logs then have segments for
 * the same entries. A leader that notices the other log also leaves a marker. Stateless; the methods block.
 */
final class Forks {
  private Forks() {}

  /** Returns the last entry before the fork, if a marker or the segments after an index reveal one. */
  static Optional<LogPoint> find(TimelineReader reader, long afterIndex) throws IOException {
    Optional<LogPoint> marked = marked(reader);
    ArchivedObject previous = null;
    Listing listing = reader.listSegments(afterIndex);
    for (List<String> page = listing.next(); !page.isEmpty(); page = listing.next()) {
      for (ArchivedObject segment : ObjectNames.parse(page)) {
        if (previous != null && segment.firstIndex() <= previous.last().index()) {
          Optional<LogPoint> fork = compare(reader.archive, previous, segment);
          if (fork.isPresent()) {
            return Stream.concat(fork.stream(), marked.stream())
                .min(Comparator.comparingLong(LogPoint::index));
          }
        }
        previous = segment;
      }
    }
    return marked;
  }

  /** Returns the last entry before a segment that contradicts an entry of the leader's log, which has no segment of its own. */
  static Optional<LogPoint> findAt(TimelineReader reader, LogPoint own) throws IOException {
    for (ArchivedObject segment : reader.segments(own.index() - 1)) {
      try {
        if (segment.firstIndex() <= own.index()) {
          SegmentBody body = reader.archive.get(segment.name(), ObjectCodec::segment);
          return body.position(own.index())
              .filter(found -> !found.point().equals(own))
              .map(other -> body.previous().point());
        }
      } catch (ArchiveException damaged) {
        // A restore reports it.
      }
    }
    return Optional.empty();
  }

  static Optional<LogPoint> marked(TimelineReader reader) throws IOException {
    return reader.list(ObjectNames.FORKS).stream().map(ArchivedObject::last).findFirst();
  }

  /** Segments that agree on one entry agree on all earlier ones (Log Matching). Damage is left to the restore. */
  private static Optional<LogPoint> compare(Archive archive, ArchivedObject a, ArchivedObject b)
      throws IOException {
    try {
      SegmentBody first = archive.get(a.name(), ObjectCodec::segment);
      SegmentBody second = archive.get(b.name(), ObjectCodec::segment);
      if (first.position(a.last().index()).equals(second.position(a.last().index()))) {
        return Optional.empty();
      }
      return Optional.of((a.firstIndex() < b.firstIndex() ? first : second).previous().point());
    } catch (ArchiveException e) {
      return Optional.empty();
    }
  }

  static ArchiveException error(TimelineReader reader, LogPoint fork) {
    return new ArchiveException(
            reader.names.prefix(ObjectNames.LOG) + "*",
            "was written by two clusters after entry %d: a copy of a member's disk was started"
                .formatted(fork.index()))
        .withRestorable(fork);
  }
}
