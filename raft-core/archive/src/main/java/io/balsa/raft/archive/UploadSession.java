package io.balsa.raft.archive;

import io.balsa.raft.LogBatch;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.LogCompactedException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The work of an archiver during one leadership. Its decisions run on the archiver's lane (a serial executor), and its blocking
 * calls of the object store on a thread pool.
 */
final class UploadSession {
  static final String READ = "read the log";
  static final int READS_PER_UPLOAD = 25;

  final Archiver archiver;
  final RaftNode<?> node;
  final ArchiverConfig config;
  final Timeline timeline;
  final TimelineReader reader;

  final Claimant claimant;
  final WriterRegistration registration;
  final long term;

  private volatile boolean isStopped;
  private volatile @Nullable SnapshotUpload upload;
  private boolean isRemovingMark;

  UploadSession(Archiver archiver, Timeline timeline) {
    this.archiver = archiver;
    this.node = archiver.node;
    this.config = archiver.config;
    this.timeline = timeline;
    this.term = node.status().term();
    this.reader = archiver.archive.read(timeline.id());
    this.claimant = new Claimant(this);
    this.registration = new WriterRegistration(this);
  }

  /**
   * Checks that the group's {@link Timeline} may be written to this archive. Returns the record of how far it was uploaded,
   * unless that is missing or damaged. Blocks.
   */
  Optional<TimelineHead> open() throws IOException {
    if (!archiver.isRelocationRequested()) {
      requireLocation();
    }
    Ownership all = archiver.archive.ownership();
    for (String id : all.timelines()) {
      if (all.head(id)
          .filter(head -> !head.timeline().history().equals(timeline.history()))
          .isPresent()) {
        throw new RefusedException(
            "it contains another cluster's history, in timeline %s: restore from it, or use an empty location"
                .formatted(id),
            RefusedException.Remedy.OTHER_LOCATION);
      }
    }
    Optional<UnsupportedFormatException> foreign =
        all.timelines().contains(timeline.id()) ? Optional.empty() : all.foreignFormat();
    if (foreign.isPresent()) {
      throw new RefusedException(
          String.valueOf(foreign.get().getMessage()), RefusedException.Remedy.OTHER_LOCATION);
    }
    Optional<LogPoint> fork = Forks.marked(reader);
    if (fork.isPresent()) {
      throw forked(fork.get());
    }
    return all.head(timeline.id());
  }

  /**
   * Writes the origin marker, which makes this archive the timeline's location once the group records {@code first} as its first
   * writer. Blocks.
   */
  void markOrigin(Writer first) throws IOException {
    if (!isLocation(reader, first)) {
      putVerified(reader.names.origin(first), Bytes.EMPTY);
    }
  }

  /** Claims the ownership of the archive for this group's {@link Timeline}, before the first upload. Blocks. */
  void claim() throws IOException {
    if (archiver.isRelocationRequested()) {
      markOrigin(registration.firstWriter());
    }
    Ownership now = archiver.archive.ownership();
    boolean isNew =
        now.claimOf(timeline.id()).isEmpty() && !now.timelines().contains(timeline.id());
    if (archiver.isTakeoverRequested() || (isNew && archiver.hasMode(Archiver.Mode.TAKE_OVER))) {
      claimant.takeOver(now);
      archiver.onTakenOver();
    } else {
      var _ = claimant.check(now); // The first proof reports a conflict.
    }
  }

  /** Refuses a location that lacks the timeline, such as the directory below a missing mount. Blocks. */
  void requireLocation() throws IOException {
    requireLocation(reader, registration.firstWriter());
  }

  static void requireLocation(TimelineReader reader, Writer first) throws IOException {
    if (!isLocation(reader, first)) {
      throw new RefusedException(
          "this node's location lacks timeline %s, which the cluster has already begun. Check the location and its mount"
              .formatted(reader.id()));
    }
  }

  /**
   * Returns whether this archive is the timeline's location: it contains the first writer's origin marker, or a complete
   * snapshot. Always true without a first writer. Other objects don't count, because they may have been written just after a
   * mount had gone.
   */
  private static boolean isLocation(TimelineReader reader, Writer first) throws IOException {
    if (first.equals(Writer.NONE)
        || reader.archive.store.get(reader.names.origin(first)).isPresent()) {
      return true;
    }
    for (ArchivedObject snapshot : reader.snapshots()) {
      if (reader.complete(snapshot).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Deletes the marker that says that the timeline has moved to another location. A copy of the group may have left it, or the
   * group itself before it moved back. The next check retries after a failure.
   */
  void removeMoveMark() {
    if (isRemovingMark) {
      return; // A read that hangs must not take one more thread at each check.
    }
    isRemovingMark = true;
    Callable<Boolean> removal =
        () -> {
          boolean isMarked = reader.movedTo().isPresent();
          if (isMarked) {
            checkRunning();
            archiver.archive.store.delete(reader.names.move());
          }
          return isMarked;
        };
    then(
        "remove the mark of a move",
        blocking(removal),
        wasMarked -> isRemovingMark = false,
        () -> isRemovingMark = false);
  }

  static RefusedException forked(LogPoint fork) {
    return new RefusedException(
        "a copy of this cluster has written to the same timeline after %s. Stop the copy"
            .formatted(fork),
        RefusedException.Remedy.NEW_TIMELINE);
  }

  /**
   * Returns the leaders that the group has recorded as uploaders of this timeline. Empty if the group has no registry, or has
   * switched to another timeline.
   */
  List<Writer> writers() {
    return archiver
        .targetOf(timeline)
        .flatMap(Archiver.Target::registry)
        .map(Writer.Registry::writers)
        .orElse(List.of());
  }

  String nameOf(String kind, long firstIndex, LogPoint last, long sizeBytes) {
    return reader.names.of(kind, firstIndex, last, sizeBytes, registration.writer());
  }

  boolean isStopped() {
    return isStopped;
  }

  void stop() {
    isStopped = true;
    Optional.ofNullable(upload).ifPresent(SnapshotUpload::release);
  }

  /**
   * Passes the result of a step to {@code next}, on the archiver's lane. If the step fails, reports that, and calls {@code retry}
   * after a pause. A {@link RefusedException} ends the session instead.
   */
  <T> void then(String action, CompletableFuture<T> step, Consumer<T> next, Runnable retry) {
    var _ =
        step.whenCompleteAsync(
            (result, failure) -> {
              if (!isStopped && failure == null) {
                archiver.onOutcome(action, null);
                archiver.lane.execute(unlessStopped(() -> next.accept(result)));
              } else if (!isStopped && cause(failure) instanceof RefusedException refusal) {
                archiver.onRefused(this, refusal);
              } else if (!isStopped) {
                if (!(cause(failure) instanceof NodeStoppedException)) { // The archiver ends, too.
                  archiver.onOutcome(action, failure);
                }
                var _ = later(config.uploadInterval(), retry);
              }
            },
            archiver.lane);
  }

  RaftRuntime.Timer later(Duration delay, Runnable task) {
    return archiver.lane.schedule(delay, unlessStopped(task));
  }

  private Runnable unlessStopped(Runnable task) {
    return () -> {
      if (!isStopped) {
        task.run();
      }
    };
  }

  <T> CompletableFuture<T> blocking(Callable<T> task) {
    return archiver.blocking(() -> {
      checkRunning();
      return task.call();
    });
  }

  /** Captures and uploads the current state. Only one call may be in progress. */
  CompletableFuture<LogPoint> uploadSnapshot() {
    SnapshotUpload next = new SnapshotUpload(this);
    upload = next;
    return node.capture(next::onCaptured)
        .thenCompose(meta -> blocking(() -> next.upload(meta)))
        .whenComplete((point, failure) -> next.release());
  }

  Bytes put(String name, Bytes body) throws IOException {
    checkRunning();
    Bytes object = archiver.archive.put(name, body, node.runtime().secureRandom());
    archiver.onUploaded(body.size());
    return object;
  }

  /** Writes an object that a restore may need, and reads it back while it can still be written again. */
  void putVerified(String name, Bytes body) throws IOException {
    Bytes object = put(name, body);
    Optional<Bytes> stored = archiver.archive.store.get(name);
    // Accepts any intact object, because another leader may have written the same object with
    // another encryption nonce.
    if (stored.filter(found -> found.equals(object) || Envelope.isIntact(name, found)).isEmpty()) {
      archiver.archive.store.delete(name); // Its name would claim that it can be restored.
      throw new ArchiveException(name, "differs from what was just written: the store is faulty");
    }
  }

  /** Deletes the objects with the prefix whose names precede {@code end}. */
  void deleteBefore(String prefix, String end) throws IOException {
    Listing listing = new Listing(archiver.archive.store, prefix, "");
    for (List<String> page = listing.next(); !page.isEmpty(); page = listing.next()) {
      for (String name : page) {
        if (name.compareTo(end) >= 0) {
          return;
        }
        checkRunning();
        archiver.archive.store.delete(name);
      }
    }
  }

  void checkRunning() throws IOException {
    if (isStopped) {
      throw new IOException("this node no longer archives");
    }
  }

  static Throwable cause(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }

  /** Reads applied entries from this index on. Returns none if the first one was compacted. */
  CompletableFuture<List<Entry>> read(long index) {
    return node.readLog(index)
        .thenApply(LogBatch::entries)
        .exceptionallyCompose(e ->
            cause(e) instanceof LogCompactedException
                ? CompletableFuture.completedFuture(List.of())
                : CompletableFuture.failedFuture(e));
  }

  /** Runs the next step after the pause between two reads of the log. */
  void pause(Runnable next) {
    var _ = later(config.uploadInterval().dividedBy(READS_PER_UPLOAD), next);
  }
}
