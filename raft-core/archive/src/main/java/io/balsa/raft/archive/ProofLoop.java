package io.balsa.raft.archive;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Decides when to upload and delete snapshots. It judges by the store's listing, so it also repairs an archive that has
 * lost objects. Confined to the archiver's lane, except for the methods that call the store.
 */
final class SnapshotSchedule {
  private static final int UPLOADS_PER_CHECK = 60;
  private static final int INTERVALS_MAX = 24;

  private final UploadSession session;
  private final ArchiverConfig config;
  private LogPoint uploaded = new LogPoint(0, 0);

  /** The end of the latest gap in the uploaded log, or the entry at which this session began. */
  private long gapIndex;

  /** An entry that the store could restore at the latest check, or -1. */
  private long checkedIndex = -1;

  private long checkNanos;
  private int failures;
  private boolean isChecking;
  private boolean isDeleting;

  private enum Need {
    NONE,
    DUE,
    MISSING
  }

  SnapshotSchedule(UploadSession session) {
    this.session = session;
    this.config = session.config;
  }

  void onUploaded(LogPoint last, boolean followsGap) {
    uploaded = last;
    gapIndex = followsGap ? last.index() : gapIndex;
    update();
  }

  private void update() {
    boolean isRestorable = checkedIndex >= gapIndex;
    if (isRestorable) {
      session.archiver.onRestorable(session, uploaded);
    }
    if (!isChecking && (!isRestorable || session.node.runtime().nanoTime() >= checkNanos)) {
      isChecking = true;
      check();
    }
  }

  private void check() {
    LogPoint end = uploaded;
    session.then(
        "list the archive",
        session.blocking(() -> inspect(end)),
        need -> {
          checkedIndex = need == Need.MISSING ? -1 : end.index();
          update();
          var snapshot =
              need == Need.NONE ? CompletableFuture.completedFuture(end) : session.uploadSnapshot();
          session.then("upload a snapshot", snapshot, this::onChecked, this::backOff);
        },
        this::check);
  }

  private void backOff() {
    int pauses = Math.min(failures++, UPLOADS_PER_CHECK);
    session.later(config.uploadInterval().multipliedBy(pauses), this::check);
  }

  private void onChecked(LogPoint restorable) {
    long pause = config.uploadInterval().toNanos() * UPLOADS_PER_CHECK;
    checkNanos =
        session.node.runtime().nanoTime() + Math.min(pause, config.snapshotInterval().toNanos());
    checkedIndex = restorable.index();
    failures = 0;
    isChecking = false;
    update();
    if (!isDeleting) {
      isDeleting = true;
      delete();
    }
  }

  private void delete() {
    session.then(
        "delete expired objects",
        session.blocking(this::deleteExpired),
        cutoff -> isDeleting = false,
        () -> session.later(config.uploadInterval().multipliedBy(UPLOADS_PER_CHECK), this::delete));
  }

  private Need inspect(LogPoint end) throws IOException {
    List<ArchivedObject> snapshots = session.reader.snapshots();
    if (snapshots.isEmpty()) {
      return Need.MISSING;
    }
    ArchivedObject newest = snapshots.get(snapshots.size() - 1);
    List<ArchivedObject> runs = session.reader.runs(newest.last().index());
    if (TimelineReader.reach(newest.last(), runs).index() < end.index()
        || !session.reader.isComplete(newest)) {
      return Need.MISSING;
    }
    long logBytes = runs.stream().mapToLong(ArchivedObject::sizeBytes).sum();
    long ageMillis = end.timeMillis() - newest.last().timeMillis();
    boolean isLong = logBytes >= Math.max(config.snapshotLogBytes(), newest.sizeBytes());
    long intervals =
        Math.max(1, Math.min(INTERVALS_MAX, 16 * newest.sizeBytes() / config.snapshotLogBytes()));
    return isLong || ageMillis / intervals >= config.snapshotInterval().toMillis()
        ? Need.DUE
        : Need.NONE;
  }

  /**
   * Deletes what no moment after the cutoff needs, and returns the cutoff. Ages count from the second newest snapshot,
   * and without overlong pauses between snapshots, so that a clock that jumps ahead doesn't expire the archive.
   */
  private long deleteExpired() throws IOException {
    List<ArchivedObject> own = session.reader.snapshots();
    long now = own.size() < 2 ? 0 : own.get(own.size() - 2).last().timeMillis();
    long cutoff =
        Math.min(now, session.node.runtime().currentTimeMillis()) - config.retention().toMillis();
    long pauseMax = INTERVALS_MAX * config.snapshotInterval().toMillis();
    for (int i = own.size() - 2; i > 0 && own.get(i).last().timeMillis() > cutoff; i--) {
      long pause = own.get(i).last().timeMillis() - own.get(i - 1).last().timeMillis();
      cutoff -= Math.max(0, pause - pauseMax);
    }
    deleteExpired(session.reader, cutoff);
    for (TimelineHead head : session.archiver.archive.timelines()) {
      Timeline other = head.timeline();
      // A timeline that is still being written has its own archiver and retention.
      if (other.history().equals(session.timeline.history()) && head.end().timeMillis() < cutoff) {
        deleteExpired(session.archiver.archive.read(other.id()), cutoff);
      }
    }
    return cutoff;
  }

  /** Deletes all that precedes the last snapshot before the cutoff, including the parts of abandoned uploads. */
  private void deleteExpired(TimelineReader reader, long cutoff) throws IOException {
    List<ArchivedObject> snapshots = reader.snapshots();
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      LogPoint base = snapshots.get(i).last();
      if (base.timeMillis() <= cutoff && reader.isComplete(snapshots.get(i))) {
        for (String kind : List.of(ObjectNames.SNAPSHOTS, ObjectNames.PARTS, ObjectNames.LOG)) {
          session.deleteBefore(reader.names.prefix(kind), reader.names.prefix(kind, base.index()));
        }
        return;
      }
    }
  }
}
