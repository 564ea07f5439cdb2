package io.balsa.raft.archive;

import java.io.IOException;
import java.util.List;

/**
 * Deletes the objects that are needed only to restore moments before the retention period. Confined to the archiver's lane,
 * except for the methods that call the store.
 */
final class Retention {
  /** The longest time between two snapshots of a group that receives writes, in snapshot intervals. */
  static final int INTERVALS_MAX = 24;

  private final UploadSession session;
  private final ArchiverConfig config;
  private final Archive archive;
  private boolean isRunning;

  Retention(UploadSession session) {
    this.session = session;
    this.config = session.config;
    this.archive = session.archiver.archive;
  }

  /** Starts to delete the archive's expired objects, unless a deletion is already running. */
  void run() {
    if (!isRunning) {
      isRunning = true;
      session.then(
          "delete expired objects",
          session.blocking(this::deleteExpired),
          cutoff -> isRunning = false,
          () -> isRunning = false);
    }
  }

  private long deleteExpired() throws IOException {
    long now = session.node.runtime().currentTimeMillis();
    List<LogPoint> own = trustedSnapshots(session.reader, now);
    long cutoff = cutoff(own, now);
    deleteExpired(session.reader, own, cutoff);
    // Deletes from other timelines only once this timeline itself reaches back to the cutoff,
    // because their times come from other clocks.
    if (own.isEmpty() || own.get(0).timeMillis() > cutoff || archive.timelineIds().size() == 1) {
      return cutoff;
    }
    Ownership ownership = archive.ownership();
    if (ownership.role(session.timeline.id()) != Ownership.Role.OWNER
        || ownership.conflict().isPresent()) {
      return cutoff;
    }
    for (String id : ownership.timelines()) {
      TimelineReader other = archive.read(id);
      if (ownership.head(id).filter(head -> head.end().timeMillis() < cutoff).isEmpty()) {
        continue;
      }
      if (ownership.role(id) == Ownership.Role.FORMER) {
        deleteExpired(other, trustedSnapshots(other, now), cutoff);
      } else if (ownership.role(id) == Ownership.Role.REHEARSAL) {
        deleteBefore(other, Long.MAX_VALUE);
        archive.store.delete(other.names.head());
      }
    }
    return cutoff;
  }

  private static List<LogPoint> trustedSnapshots(TimelineReader reader, long now)
      throws IOException {
    return LogTimes.trusted(reader.snapshots().stream().map(ArchivedObject::last).toList(), now);
  }

  /**
   * Returns the time before which moments have expired. The retention counts back from the second newest snapshot, and excludes
   * overlong pauses between snapshots, so that a clock that is still ahead doesn't expire the archive.
   */
  private long cutoff(List<LogPoint> snapshots, long now) {
    long newest = snapshots.size() < 2 ? 0 : snapshots.get(snapshots.size() - 2).timeMillis();
    long cutoff = Math.min(newest, now) - config.retention().toMillis();
    long pauseMax = INTERVALS_MAX * config.snapshotInterval().toMillis();
    for (int i = snapshots.size() - 2; i > 0 && snapshots.get(i).timeMillis() > cutoff; i--) {
      long pause = snapshots.get(i).timeMillis() - snapshots.get(i - 1).timeMillis();
      cutoff -= Math.max(0, pause - pauseMax);
    }
    return cutoff;
  }

  /** Finds the newest complete snapshot up to the cutoff, and deletes all objects before it. */
  private void deleteExpired(TimelineReader reader, List<LogPoint> trusted, long cutoff)
      throws IOException {
    List<LogPoint> expired =
        trusted.stream().takeWhile(base -> base.timeMillis() <= cutoff).toList();
    List<ArchivedObject> snapshots = expired.isEmpty() ? List.of() : reader.snapshots();
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      if (expired.contains(snapshots.get(i).last())
          && reader.complete(snapshots.get(i)).isPresent()) {
        deleteBefore(reader, snapshots.get(i).last().index());
        return;
      }
    }
  }

  /** Deletes the snapshots and segments that end before the index, including the parts of abandoned snapshot uploads. */
  private void deleteBefore(TimelineReader reader, long index) throws IOException {
    for (String kind : List.of(ObjectNames.SNAPSHOTS, ObjectNames.PARTS, ObjectNames.LOG)) {
      session.deleteBefore(reader.names.prefix(kind), reader.names.prefix(kind, index));
    }
  }
}
