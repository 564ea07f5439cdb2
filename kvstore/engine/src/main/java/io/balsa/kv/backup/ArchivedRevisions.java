package io.balsa.kv.backup;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Finds revisions in an archive by the checkpoints of its snapshots, without a replay. Stateless; the methods block. */
public final class ArchivedRevisions {
  /** The assumed maximum number of revisions that an archived cluster has created after its newest snapshot. */
  private static final long UNSAVED_MAX = 500_000_000;

  private ArchivedRevisions() {}

  static Optional<Checkpoint> decode(Bytes checkpoint) {
    return checkpoint.isEmpty() ? Optional.empty() : Optional.of(Checkpoint.decode(checkpoint));
  }

  /** Returns the revision at the end of an archived snapshot or log segment; empty if it has no {@link Checkpoint} or is damaged. */
  public static Optional<Long> of(TimelineReader timeline, ArchivedObject object)
      throws IOException {
    try {
      return decode(timeline.checkpoint(object)).map(Checkpoint::revision);
    } catch (ArchiveException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns the revision after a log entry; empty unless an archived snapshot or segment with a {@link Checkpoint} ends at that
   * entry.
   */
  public static Optional<Long> at(TimelineReader timeline, LogPoint point) throws IOException {
    List<ArchivedObject> objects = new ArrayList<>(timeline.segments(point.index() - 1));
    objects.addAll(timeline.snapshots());
    return firstOf(
        timeline, objects.stream().filter(object -> object.last().equals(point)).toList());
  }

  /** Formats a position in the archived log for operators: its time, its revision if known, and its index. */
  public static String describe(TimelineReader timeline, LogPoint point) throws IOException {
    return "%s (%sindex %d)"
        .formatted(
            Instant.ofEpochMilli(point.timeMillis()),
            at(timeline, point).map(revision -> "revision " + revision + ", ").orElse(""),
            point.index());
  }

  /**
   * Returns the index of the last entry at or before a time. Fails if a member's wrong clock makes the answer ambiguous, or if
   * the archive may lack changes before that time.
   */
  static long indexAt(TimelineReader timeline, long timeMillis) throws IOException {
    LogTimes.Span span = timeline.locate(timeMillis);
    Instant time = Instant.ofEpochMilli(timeMillis);
    if (!span.isResolved()) {
      throw new IOException(
          "a member's clock was wrong, so %s lies somewhere between %s and %s: choose a revision or an index"
              .formatted(
                  time,
                  span.before().isEmpty() ? "the start" : describe(timeline, span.before().get()),
                  describe(timeline, span.after().orElse(timeline.end()))));
    } else if (span.after().isEmpty()
        && span.before().isPresent()
        && timeMillis
            > Math.max(span.before().get().timeMillis(), timeline.head().provenMillis())) {
      throw new IOException(
          "timeline %s ends at %s, and may lack changes until %s: choose that end, or an earlier moment"
              .formatted(timeline.id(), describe(timeline, span.before().get()), time));
    }
    return timeline.lastIndex(timeMillis, span);
  }

  /**
   * Returns the archived log (timeline) from which to restore a moment. For a time or a revision, that is the timeline that was
   * current then. For other moments, it is the archive's current timeline.
   *
   * @throws IOException also if the revision stands for different states in two timelines
   */
  public static TimelineReader timelineAt(Archive archive, Moment moment) throws IOException {
    TimelineReader latest = latestTimelineAt(archive, moment);
    if (!moment.isRevision()) {
      return latest;
    }
    List<TimelineReader> candidates = new ArrayList<>();
    for (TimelineReader timeline : archive.readAll()) {
      if (beginsBy(timeline, moment.revision()) && mayReach(timeline, moment.revision())) {
        candidates.add(timeline);
      }
    }
    TimelineReader found = candidates.isEmpty() ? latest : candidates.get(candidates.size() - 1);
    Ancestry ancestry = Ancestry.of(archive.ownership(), found.id(), Long.MAX_VALUE);
    for (TimelineReader other : candidates) {
      if (!ancestry.contains(other)) {
        throw new IOException(
            "the timelines %s and %s both contain revision %d: specify one with --timeline. 'balsactl backup status' shows their periods"
                .formatted(other.id(), found.id(), moment.revision()));
      }
    }
    return found;
  }

  /**
   * Like {@link #timelineAt}, but if several archived logs (timelines) have used a revision, chooses the latest one. That is the
   * one from which the clients of the current cluster know the revision.
   */
  public static TimelineReader latestTimelineAt(Archive archive, Moment moment) throws IOException {
    TimelineReader found =
        moment.isTime() ? archive.readAt(moment.timeMillis()) : archive.readLatest();
    for (TimelineReader timeline :
        moment.isRevision() ? archive.readAll() : List.<TimelineReader>of()) {
      if (beginsBy(timeline, moment.revision())) {
        found = timeline;
      }
    }
    return found;
  }

  private static boolean beginsBy(TimelineReader timeline, long revision) throws IOException {
    return firstOf(timeline, timeline.snapshots()).orElse(Long.MAX_VALUE) <= revision;
  }

  /**
   * Returns whether an archived log may contain the revision. False only if a {@link Checkpoint} shows that the log ends earlier;
   * its last object may have no checkpoint.
   */
  private static boolean mayReach(TimelineReader timeline, long revision) throws IOException {
    long saved = lastSaved(timeline).orElse(revision);
    return revision <= Math.max(saved, at(timeline, timeline.end()).orElse(saved + UNSAVED_MAX));
  }

  /** Returns the revision of the newest readable snapshot. */
  private static Optional<Long> lastSaved(TimelineReader timeline) throws IOException {
    List<ArchivedObject> snapshots = new ArrayList<>(timeline.snapshots());
    Collections.reverse(snapshots);
    return firstOf(timeline, snapshots);
  }

  /** Returns a message that says where the later changes are, if the timeline's cluster has moved its archive to another location. */
  public static Optional<String> describeMove(TimelineReader timeline) throws IOException {
    return timeline
        .movedTo()
        .map(url ->
            "later changes may be missing, because this cluster or a copy of it has moved its archive to "
                + url);
  }

  /** Returns the timeline. Fails if its cluster has moved its archive to another location, which then has the latest state. */
  public static TimelineReader requireUnmoved(TimelineReader timeline) throws IOException {
    Optional<String> move = describeMove(timeline);
    if (move.isPresent()) {
      throw new IOException(
          "%s. Restore from there, or add --timeline=%s for the last state in this archive"
              .formatted(move.get(), timeline.id()));
    }
    return timeline;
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
        .orElseThrow(() ->
            new IOException(
                "timeline "
                    + timeline.id()
                    + " has no readable snapshot at or before revision "
                    + revision
                    + ". See 'balsactl backup status' and 'verify'"));
  }

  /**
   * Returns the newest usable snapshot from which a replay reaches the revision. A snapshot with exactly that revision is the
   * last resort, because it may contain later changes of leases and users.
   */
  private static Optional<ArchivedObject> findSnapshot(TimelineReader timeline, long revision)
      throws IOException {
    List<TimelineReader.Interval> periods = timeline.intervals();
    Optional<ArchivedObject> found = Optional.empty();
    for (ArchivedObject snapshot : timeline.snapshots()) {
      long index = snapshot.last().index();
      if (periods.stream()
          .noneMatch(part -> part.first().index() <= index && index <= part.last().index())) {
        continue; // It has lost a part, or follows a fork.
      }
      long reached = of(timeline, snapshot).orElse(Long.MAX_VALUE);
      if (reached == revision) {
        boolean followsGap =
            periods.stream().anyMatch(part -> part.first().equals(snapshot.last()));
        return followsGap || found.isEmpty() ? Optional.of(snapshot) : found;
      } else if (reached < revision) {
        found = Optional.of(snapshot);
      }
    }
    return found;
  }

  /**
   * Returns the highest revision that a checkpoint in the archive shows; 0 if there is none. Timelines of rehearsals count too, because a
   * real successor can look like one.
   */
  public static long highest(Archive archive) throws IOException {
    long highest = 0;
    for (String id : archive.timelineIds()) {
      TimelineReader timeline = archive.read(id);
      highest = Math.max(highest, lastSaved(timeline).orElse(0L));
      highest = Math.max(highest, at(timeline, timeline.end()).orElse(0L));
    }
    return highest;
  }

  /** Returns whether the oldest snapshot of some timeline is beyond the revision. */
  static boolean hasTimelineAfter(Archive archive, long revision) throws IOException {
    for (String id : archive.timelineIds()) {
      TimelineReader timeline = archive.read(id);
      if (firstOf(timeline, timeline.snapshots()).orElse(0L) > revision) {
        return true;
      }
    }
    return false;
  }
}
