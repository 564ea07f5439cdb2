package io.balsa.kv.backup;

import io.balsa.kv.maintenance.snapshot.StateSource;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Finds revisions in an archive by the checkpoints of its snapshots, without a replay. Stateless; the methods block. */
public final class ArchivedRevisions {
  private ArchivedRevisions() {}

  static Optional<Checkpoint> decode(Bytes checkpoint) {
    return checkpoint.isEmpty() ? Optional.empty() : Optional.of(Checkpoint.decode(checkpoint));
  }

  /** Returns the revision at the end of an object; empty if the object has no checkpoint or is damaged. */
  public static Optional<Long> of(TimelineReader timeline, ArchivedObject object)
      throws IOException {
    try {
      return decode(timeline.checkpoint(object)).map(Checkpoint::revision);
    } catch (ArchiveException e) {
      return Optional.empty();
    }
  }

  /** Returns the timeline that was current at a time or revision, and the newest one for other moments. */
  public static TimelineReader timelineAt(Archive archive, Moment moment) throws IOException {
    if (!moment.isRevision()) {
      return archive.readAt(moment.timeMillis());
    }
    NavigableMap<Long, TimelineReader> byStart = new TreeMap<>();
    for (TimelineReader timeline : timelines(archive)) {
      firstOf(timeline, timeline.snapshots()).ifPresent(start -> byStart.put(start, timeline));
    }
    var current = byStart.floorEntry(moment.revision());
    return current == null ? archive.readLatest() : current.getValue();
  }

  /** Returns the timelines in the order of their oldest snapshots, even if their heads are damaged. */
  public static List<TimelineReader> timelines(Archive archive) throws IOException {
    Map<String, Long> starts = new TreeMap<>();
    for (String id : archive.timelineIds()) {
      starts.put(id, startMillis(archive.read(id)));
    }
    return starts.entrySet().stream()
        .sorted(Map.Entry.comparingByValue())
        .map(start -> archive.read(start.getKey()))
        .toList();
  }

  /** Returns the time of the oldest snapshot; {@link Long#MAX_VALUE} without one. */
  public static long startMillis(TimelineReader timeline) throws IOException {
    List<ArchivedObject> snapshots = timeline.snapshots();
    return snapshots.isEmpty() ? Long.MAX_VALUE : snapshots.get(0).last().timeMillis();
  }

  /** Returns the time of the last entry; {@link Long#MAX_VALUE} if the head is damaged. */
  public static long endMillis(TimelineReader timeline) throws IOException {
    try {
      LogPoint recorded = timeline.head().end();
      List<ArchivedObject> later = timeline.segments(recorded.index());
      return (later.isEmpty() ? recorded : later.get(later.size() - 1).last()).timeMillis();
    } catch (ArchiveException e) {
      return Long.MAX_VALUE;
    }
  }

  private static Optional<Long> firstOf(TimelineReader timeline, List<ArchivedObject> objects)
      throws IOException {
    Optional<Long> revision = Optional.empty();
    for (int i = 0; i < objects.size() && revision.isEmpty(); i++) {
      revision = of(timeline, objects.get(i));
    }
    return revision;
  }

  static ArchivedObject snapshotFor(TimelineReader timeline, long revision) throws IOException {
    return findSnapshot(timeline, revision)
        .orElseThrow(
            () ->
                new IOException(
                    "timeline "
                        + timeline.id()
                        + " has no readable snapshot at or before revision "
                        + revision
                        + ". See 'balsactl backup status' and 'verify'"));
  }

  /** A snapshot with exactly the revision may contain later changes of leases and users, so it is the last resort. */
  private static Optional<ArchivedObject> findSnapshot(TimelineReader timeline, long revision)
      throws IOException {
    Optional<ArchivedObject> found = Optional.empty();
    for (ArchivedObject snapshot : timeline.snapshots()) {
      long reached = of(timeline, snapshot).orElse(Long.MAX_VALUE);
      if (reached == revision) {
        boolean followsGap =
            timeline.intervals().stream().anyMatch(part -> part.first().equals(snapshot.last()));
        return followsGap || found.isEmpty() ? Optional.of(snapshot) : found;
      } else if (reached < revision) {
        found = Optional.of(snapshot);
      }
    }
    return found;
  }

  /**
   * Returns the increase that takes a revision far beyond those of all timelines. It is a multiple of the usual
   * increase, so that it rarely changes while the archive grows.
   */
  public static long bumpBeyond(Archive archive, long revision) throws IOException {
    long step = StateSource.USUAL_BUMP;
    long highest = revision;
    for (TimelineReader timeline : timelines(archive)) {
      List<ArchivedObject> snapshots = new ArrayList<>(timeline.snapshots());
      Collections.reverse(snapshots);
      // A timeline without a readable snapshot has also begun beyond its predecessors.
      highest = Math.max(highest, firstOf(timeline, snapshots).orElse(highest + 2 * step));
    }
    // Half a step is the margin for the revisions after the newest snapshot.
    return ((highest - revision + step / 2) / step + 1) * step;
  }
}
