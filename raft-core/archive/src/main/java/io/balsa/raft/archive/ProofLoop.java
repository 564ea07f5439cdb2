package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks about once a minute that the archive could restore the group, and records this "proof" in the timeline's head. The check
 * lists the store's objects, so it notices lost objects, and repairs the archive with a new snapshot. Confined to the archiver's
 * lane, except for the methods that call the store.
 */
final class ProofLoop {
  private static final String OWN = "own the archive";
  private static final String CHECK = "check the archive";
  private static final String CONFIRM = "confirm the leadership";
  private static final String SNAPSHOT = "upload a snapshot";
  private static final int RETRIES_PER_PROOF = 4;

  private final UploadSession session;
  private final ArchiverConfig config;
  private final Retention retention;
  private final Runnable heartbeat;

  private LogPoint uploaded = new LogPoint(0, 0);

  /** The first known entry after the latest gap in the uploaded log, or the entry at which this session began. */
  private Position gap = new Position(Position.UNKNOWN, uploaded);

  /** An entry that the store could restore at the latest check; empty if there was none. */
  private OptionalLong checkedIndex = OptionalLong.empty();

  /**
   * The recent checks that found no fork, the oldest first. Only the first can be old enough for {@link #comparedIndex} to rely
   * on.
   */
  private final Deque<Passed> passed = new ArrayDeque<>();

  /** The commit index and time of the next proof of restorability, which is published once this index is uploaded. */
  private Optional<LogPoint> pending = Optional.empty();

  private OptionalLong provenMillis = OptionalLong.empty();
  private Check check = Check.IDLE;
  private Upload upload = Upload.IDLE;
  private RaftRuntime.@Nullable Timer timer;
  private int failures;

  private enum Check {
    IDLE,
    RUNNING,
    /** A check is running, and must be repeated because the archive has changed meanwhile. */
    OUTDATED
  }

  /** The progress of uploading a snapshot to the archive. */
  private enum Upload {
    IDLE,
    /** The snapshot upload is running, or waits for its next attempt. */
    RUNNING,
    /** The snapshot is uploaded, but no check of the archive has seen it yet. */
    FINISHED
  }

  /** Whether the archive needs a snapshot. */
  private enum Need {
    NONE,
    DUE,
    MISSING
  }

  private record Passed(long nanos, long index) {}

  /**
   * The result of one check of the archive: its listed objects, and any conflict about its ownership.
   *
   * @param end the last entry that was uploaded before the inspection
   */
  private record Finding(LogPoint end, Inspection listed, Optional<String> conflict) {}

  /** @param heartbeat schedules a rewrite of the timeline's head */
  ProofLoop(UploadSession session, Runnable heartbeat) {
    this.session = session;
    this.config = session.config;
    this.retention = new Retention(session);
    this.heartbeat = heartbeat;
  }

  /** Returns the latest time at which this session found all committed entries restorable. The next write of the head records it. */
  OptionalLong provenMillis() {
    return provenMillis;
  }

  /**
   * Records that the log is uploaded through {@code last}. Checks the archive at once after a gap, or if a snapshot is required.
   *
   * @param afterGap the first known entry of this upload, if the archive may lack earlier ones
   */
  void onUploaded(LogPoint last, Optional<Position> afterGap) {
    boolean needsSnapshot = isSnapshotRequired(uploaded, last);
    uploaded = last;
    if (afterGap.isPresent() || needsSnapshot) {
      gap = afterGap.orElse(gap);
      check();
    }
    report();
  }

  /**
   * Tells the archiver how far the archive is restorable, and publishes the pending proof once its commit index is uploaded. A
   * proof states that all entries that were committed at its time can be restored.
   */
  private void report() {
    if (checkedIndex.isEmpty() || checkedIndex.getAsLong() < gap.index()) {
      return;
    }
    session.archiver.onRestorable(session, uploaded);
    if (pending.isPresent() && pending.get().index() <= uploaded.index()) {
      provenMillis = OptionalLong.of(pending.get().timeMillis());
      pending = Optional.empty();
      heartbeat.run();
    }
  }

  private void checkAfter(Duration pause) {
    Optional.ofNullable(timer).ifPresent(RaftRuntime.Timer::cancel);
    timer = session.later(pause, this::check);
  }

  private void check() {
    if (check != Check.IDLE) {
      check = Check.OUTDATED;
      return;
    }
    check = Check.RUNNING;
    checkAfter(config.proofInterval());
    LogPoint end = uploaded;
    Position afterGap = gap;
    long comparedIndex = comparedIndex();
    session.then(
        CHECK,
        session.blocking(() -> inspect(end, afterGap, comparedIndex)),
        this::judge,
        this::checkAgain);
  }

  private void checkAgain() {
    check = Check.IDLE;
    check();
  }

  /**
   * Returns the index through which the archive needs no further search for a fork, or 0. It comes from a check so long ago that
   * a copy of the group would have noticed the fork in its own check, and stopped.
   */
  private long comparedIndex() {
    long finalNanos = session.node.runtime().nanoTime() - config.proofAgeMax().toNanos();
    while (passed.stream().skip(1).anyMatch(later -> later.nanos() <= finalNanos)) {
      passed.removeFirst();
    }
    return passed.isEmpty() || passed.getFirst().nanos() > finalNanos
        ? 0
        : passed.getFirst().index();
  }

  private Finding inspect(LogPoint end, Position afterGap, long comparedIndex) throws IOException {
    session.requireLocation();
    List<ArchivedObject> snapshots = session.reader.snapshots();
    Optional<String> conflict = session.claimant.check(session.archiver.archive.ownership());
    return new Finding(
        end, new Inspection(session.reader, snapshots, afterGap, comparedIndex), conflict);
  }

  /**
   * Marks a fork if the inspection found one, or an object of an unknown writer. An unknown writer may be a newer leader of this
   * group, so it counts as foreign only if it is still unknown after a read barrier.
   */
  private void judge(Finding finding) {
    Inspection listed = finding.listed();
    BooleanSupplier hasForeignWriter = () -> listed.hasWriterForeignTo(session.writers());
    Runnable decide =
        () -> {
          if (listed.fork.isPresent() || hasForeignWriter.getAsBoolean()) {
            markFork(listed.fork.orElse(finding.end()));
          } else {
            onInspected(finding);
          }
        };
    if (hasForeignWriter.getAsBoolean()) {
      session.then(
          CONFIRM,
          session.node.readBarrier().handle((applied, failure) -> failure == null),
          isCurrent -> {
            if (isCurrent) {
              decide.run();
            } else {
              onConfirmed(finding, Optional.empty(), 0);
            }
          },
          () -> {});
    } else {
      decide.run();
    }
  }

  private void onInspected(Finding finding) {
    session.archiver.onOutcome(OWN, finding.conflict().map(RefusedException::new).orElse(null));
    Need need = need(finding.listed(), finding.end());
    checkedIndex =
        need == Need.MISSING ? OptionalLong.empty() : OptionalLong.of(finding.end().index());
    pending = pending.filter(proof -> checkedIndex.isPresent());
    report();
    if (upload != Upload.RUNNING) {
      upload(need);
    }
    if (need != Need.MISSING) {
      retention.run();
    }
    session.removeMoveMark();
    long millis = session.node.runtime().currentTimeMillis();
    CompletableFuture<Optional<Long>> committed =
        session
            .node
            .readIndex(session.archiver.lane)
            .thenApply(Optional::of)
            .exceptionally(e -> Optional.empty());
    session.then(CONFIRM, committed, index -> onConfirmed(finding, index, millis), () -> {});
  }

  /**
   * Completes a check with the result of ReadIndex, which is empty if the leadership wasn't confirmed. The node then writes no
   * heartbeat to the archive and retries soon, because it can't tell what the group has committed.
   */
  private void onConfirmed(Finding finding, Optional<Long> committed, long millis) {
    if (committed.isEmpty()) {
      checkAfter(config.proofInterval().dividedBy(RETRIES_PER_PROOF));
    } else if (finding.listed().lastIndex > committed.get()) {
      markFork(finding.end());
      return;
    } else {
      passed.add(new Passed(session.node.runtime().nanoTime(), finding.end().index()));
      // Doesn't replace a pending proof of restorability that still waits for its entries to be
      // uploaded. With slow uploads, no proof would ever complete.
      if (pending.isEmpty() && checkedIndex.isPresent()) {
        pending = Optional.of(new LogPoint(committed.get(), millis));
      }
      report();
      if (pending.isPresent() || checkedIndex.isEmpty()) {
        heartbeat.run(); // Even without a proof, this timeline is alive.
      }
    }
    if (check == Check.OUTDATED) {
      checkAgain();
    } else {
      check = Check.IDLE;
    }
  }

  /** Writes a fork marker, which warns readers and the other cluster that writes this timeline, and ends the session. */
  private void markFork(LogPoint latest) {
    session.then(
        CHECK,
        session.blocking(() -> {
          LogPoint safe = Forks.beforeForeign(session.reader, session.writers(), latest);
          session.putVerified(session.nameOf(ObjectNames.FORKS, 0, safe, 0), Bytes.EMPTY);
          throw UploadSession.forked(safe);
        }),
        never -> {},
        () -> markFork(latest));
  }

  private void upload(Need need) {
    boolean hasJustFinished = upload == Upload.FINISHED;
    upload = need == Need.NONE ? Upload.IDLE : Upload.RUNNING;
    if (need == Need.NONE) {
      failures = 0;
      session.archiver.onOutcome(SNAPSHOT, null); // A failed upload can still have arrived.
    } else if (hasJustFinished) {
      failures = need == Need.MISSING ? failures : 0;
      backOff(); // The listing may lag, or the store may keep losing objects.
    } else {
      session.then(
          SNAPSHOT, session.uploadSnapshot(), point -> checkAs(Upload.FINISHED), this::backOff);
    }
  }

  private void backOff() {
    int pauses = Math.min(++failures, ArchiverConfig.UPLOADS_PER_PROOF);
    var _ = session.later(config.uploadInterval().multipliedBy(pauses), () -> checkAs(Upload.IDLE));
  }

  private void checkAs(Upload next) {
    upload = next;
    check();
  }

  private boolean isSnapshotRequired(LogPoint after, LogPoint through) {
    long index = session.archiver.snapshotIndexMin.getAsLong();
    return after.index() < index && index <= through.index();
  }

  private Need need(Inspection listed, LogPoint end) {
    ArchivedObject newest = listed.snapshot.orElse(null);
    if (newest == null || listed.runs.reach(newest.last()).index() < end.index()) {
      return Need.MISSING;
    } else if (isSnapshotRequired(newest.last(), end)) {
      return Need.DUE;
    }
    // Uses the absolute value, because a wrong clock can make the snapshot's age negative. A
    // snapshot with a correct time is then due.
    long ageMillis =
        end.index() > newest.last().index()
            ? Math.abs(end.timeMillis() - newest.last().timeMillis())
            : 0;
    boolean isLong =
        listed.runs.sizeBytes() >= Math.max(config.snapshotLogBytes(), newest.sizeBytes());
    long intervals =
        Math.max(
            1,
            Math.min(Retention.INTERVALS_MAX, 16 * newest.sizeBytes() / config.snapshotLogBytes()));
    // Shortens the interval slightly, because the last snapshot was taken a moment after a check,
    // and would just miss being due.
    long dueMillis =
        config.snapshotInterval().minus(config.proofInterval().dividedBy(10)).toMillis();
    return isLong || ageMillis / intervals >= dueMillis ? Need.DUE : Need.NONE;
  }
}
