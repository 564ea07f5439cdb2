package io.balsa.raft.archive;

import io.balsa.raft.archive.ObjectCodec.SegmentBody;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds a fork: the point after which two different logs were written to one timeline, for example because a copy of a member's
 * disk was started. The segments then contradict each other, or a known entry. A leader that notices the other log also writes a
 * fork marker. For one thread; the methods block.
 */
final class Forks {
  private final TimelineReader reader;
  private final List<Position> known;
  private Optional<LogPoint> first;
  private @Nullable ArchivedObject previous;

  /**
   * Begins a search for the point at which two different logs were written to the reader's timeline.
   *
   * @param known entries of the log that may have no segment of their own
   */
  Forks(TimelineReader reader, List<Position> known) throws IOException {
    this.reader = reader;
    this.known = known;
    this.first = marked(reader);
  }

  /**
   * Returns the last entry before a fork (the point after which the timeline contains two different logs), if a marker object or
   * the segments after the index reveal one.
   */
  static Optional<LogPoint> find(TimelineReader reader, long afterIndex) throws IOException {
    Forks forks = new Forks(reader, List.of());
    reader.forEachSegment(afterIndex, forks::compare);
    return forks.first();
  }

  static Optional<LogPoint> marked(TimelineReader reader) throws IOException {
    return reader.list(ObjectNames.FORKS).stream().map(ArchivedObject::last).findFirst();
  }

  /** Returns the last entry before the earliest fork that was found. */
  Optional<LogPoint> first() {
    return first;
  }

  /**
   * Compares the next segment of a listing with its predecessor, and with the known entries. Logs that agree on one entry agree on
   * all earlier ones (Log Matching).
   */
  void compare(ArchivedObject segment) throws IOException {
    ArchivedObject earlier = previous;
    previous = segment;
    if (precedes(segment)) {
      return;
    }
    try {
      for (Position own : known) {
        if (segment.firstIndex() - 1 <= own.index()
            && own.index() <= segment.last().index()
            && read(segment).contradicts(own)) {
          add(before(reader, segment));
        }
      }
      if (earlier != null
          && segment.firstIndex() <= earlier.last().index()
          && read(segment).contradicts(read(earlier).last())) {
        add(before(reader, earlier.firstIndex() < segment.firstIndex() ? earlier : segment));
      }
    } catch (ArchiveException damaged) {
      // Skips the damaged segment. A restore that needs it reports the damage.
    }
  }

  private SegmentBody read(ArchivedObject segment) throws IOException {
    return reader.archive.get(segment.name(), ObjectCodec::segment);
  }

  private void add(LogPoint fork) {
    first = first.filter(found -> found.index() <= fork.index()).or(() -> Optional.of(fork));
  }

  /**
   * Returns the last entry that precedes all objects from another cluster's leaders, but at most {@code latest}. Such an object
   * names a {@link Writer} that this group has never recorded.
   */
  static LogPoint beforeForeign(TimelineReader reader, List<Writer> recorded, LogPoint latest)
      throws IOException {
    Forks forks = new Forks(reader, List.of());
    forks.add(latest);
    TimelineReader.Visitor exclude =
        object -> {
          if (object.writer().isForeignTo(recorded) && !forks.precedes(object)) {
            forks.add(before(reader, object));
          }
        };
    for (ArchivedObject snapshot : reader.snapshots()) {
      exclude.visit(snapshot);
    }
    reader.forEachSegment(0, exclude);
    return forks.first.orElseThrow();
  }

  private boolean precedes(ArchivedObject object) {
    return first.filter(fork -> fork.index() < object.startIndex()).isPresent();
  }

  /**
   * Returns the entry before the first entry of a segment, or before the last entry of a snapshot. If that entry's time is
   * unknown, uses the time of the object's last entry.
   */
  private static LogPoint before(TimelineReader reader, ArchivedObject object) throws IOException {
    long index = object.startIndex() - 1;
    long millis = 0;
    try {
      if (!object.isSnapshot()) {
        millis =
            reader.archive.get(object.name(), ObjectCodec::segment).previous().point().timeMillis();
      }
    } catch (ArchiveException damaged) {
      // An approximate time is enough, because only the index limits a restore.
    }
    return new LogPoint(index, millis == 0 ? object.last().timeMillis() : millis);
  }

  static ArchiveException error(TimelineReader reader, LogPoint fork) {
    return new ArchiveException(
            reader.names.prefix(ObjectNames.LOG) + "*",
            "was written by two clusters after entry %d: a copy of a member's disk was started. Stop the copy, and let the other cluster claim the archive, unless a later timeline exists"
                .formatted(fork.index()))
        .withRestorable(fork);
  }
}
