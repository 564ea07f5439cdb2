package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Proves about once a minute that the archive could restore the group, and records this in the head. It judges by the store's
 * listing, so a new snapshot also repairs an archive that has lost objects. Confined to the archiver's lane, except for the
 * methods that call the store.
 */
final class ProofLoop {
  private static final String OWN = "own the archive";
  private static final String SNAPSHOT = "upload a snapshot";
  private static final int RETRIES_PER_PROOF = 4;

  private final UploadSession session;
  private final ArchiverConfig config;
  private final Retention retention;
  private final Runnable heartbeat;

  private LogPoint uploaded = new LogPoint(0, 0);

  /** The end of the latest gap in the uploaded log, or the entry at which this session began. */
  private LogPoint gap = uploaded;

  /** An entry that the store could restore at the latest check, or -1. */
  private long checkedIndex = -1;

  /** The ends of the log at the last two checks. A copy of the group writes only until its own next check. */
  private LogPoint lastEnd = uploaded;

  private LogPoint earlierEnd = uploaded;

  /** A proof that waits for the upload of its entry. */
  private Optional<LogPoint> pending = Optional.empty();

  private RaftRuntime.@Nullable Timer timer;
  private int failures;
  private boolean isChecking;
  private boolean isCheckDue;
  private boolean isUploading;
  private boolean hasJustUploaded;

  private enum Need {
    NONE,
    DUE,
    MISSING
  }

  /** @param lastIndex the last entry of any object */
  private record Finding(Need need, long lastIndex, Optional<String> conflict) {}

  /** @param heartbeat writes the head soon */
  ProofLoop(UploadSession session, Runnable heartbeat) {
    this.session = session;
    this.config = session.config;
    this.retention = new Retention(session);
    this.heartbeat = heartbeat;
  }

  void onUploaded(LogPoint last, boolean followsGap) {
    uploaded = last;
    if (followsGap) {
      gap = last;
      lastEnd = lastEnd.index() == 0 ? last : lastEnd;
      check();
    }
    report();
  }

  /** A proof says that all entries that were committed at its time can be restored. */
  private void report() {
    if (checkedIndex < gap.index()) {
      return;
    }
    session.archiver.onRestorable(session, uploaded);
    if (pending.isPresent() && pending.get().index() <= uploaded.index()) {
      session.provenMillis = pending.get().timeMillis();
      pending = Optional.empty();
      heartbeat.run();
    }
  }

  private void checkAfter(Duration pause) {
    Optional.ofNullable(timer).ifPresent(RaftRuntime.Timer::cancel);
    timer = session.later(pause, this::check);
  }

  private void check() {
    isCheckDue = isChecking;
    if (isChecking) {
      return;
    }
    isChecking = true;
    checkAfter(config.proofInterval());
    LogPoint end = uploaded;
    LogPoint gapEnd = gap;
    long comparedIndex = earlierEnd.index();
    session.then(
        "check the archive",
        session.blocking(() -> inspect(end, gapEnd, comparedIndex)),
        finding -> onInspected(end, finding),
        () -> {
          isChecking = false;
          check();
        });
  }

  private void onInspected(LogPoint end, Finding finding) {
    session.archiver.onOutcome(OWN, finding.conflict().map(RefusedException::new).orElse(null));
    checkedIndex = finding.need() == Need.MISSING ? -1 : end.index();
    pending = pending.filter(proof -> checkedIndex >= 0);
    report();
    if (!isUploading) {
      upload(finding.need());
    }
    if (finding.need() != Need.MISSING) {
      retention.run();
    }
    long millis = session.node.runtime().currentTimeMillis();
    var committed =
        session
            .node
            .readIndex(session.archiver.lane)
            .thenApply(Optional::of)
            .exceptionally(e -> Optional.empty());
    session.then(
        "confirm the leadership",
        committed,
        index -> onConfirmed(end, finding, index, millis),
        () -> {});
  }

  /** A node without a majority writes no heartbeat, because it can't tell what the group has committed. */
  private void onConfirmed(LogPoint end, Finding finding, Optional<Long> committed, long millis) {
    if (committed.isEmpty()) {
      checkAfter(config.proofInterval().dividedBy(RETRIES_PER_PROOF));
    } else if (finding.lastIndex() > committed.get()) {
      markFork(end);
      return;
    } else {
      earlierEnd = lastEnd;
      lastEnd = end;
      // An older proof that still waits keeps its place, or slow uploads would never prove
      // anything.
      pending =
          pending.or(
              () ->
                  Optional.of(new LogPoint(committed.get(), millis))
                      .filter(proof -> checkedIndex >= 0));
      report();
      if (pending.isPresent() || checkedIndex < 0) {
        heartbeat.run(); // Even without a proof, this timeline is alive.
      }
    }
    isChecking = false;
    if (isCheckDue) {
      check();
    }
  }

  private void markFork(LogPoint safe) {
    session.then(
        "check the archive",
        session.blocking(() -> refuseFork(safe)),
        never -> {},
        () -> markFork(safe));
  }

  private void upload(Need need) {
    isUploading = need != Need.NONE;
    if (need == Need.NONE) {
      failures = 0;
      session.archiver.onOutcome(SNAPSHOT, null); // A failed upload can still have arrived.
    } else if (hasJustUploaded) {
      failures = need == Need.MISSING ? failures : 0;
      backOff(); // The listing may lag, or the store may keep losing objects.
    } else {
      session.then(SNAPSHOT, session.uploadSnapshot(), this::onSnapshot, this::backOff);
    }
    hasJustUploaded = false;
  }

  private void onSnapshot(LogPoint point) {
    hasJustUploaded = true;
    isUploading = false;
    check();
  }

  private void backOff() {
    int pauses = Math.min(++failures, ArchiverConfig.UPLOADS_PER_PROOF);
    var unused =
        session.later(
            config.uploadInterval().multipliedBy(pauses),
            () -> {
              isUploading = false;
              check();
            });
  }

  private Finding inspect(LogPoint end, LogPoint gapEnd, long comparedIndex) throws IOException {
    TimelineReader reader = session.reader;
    session.requireLocation();
    Optional<String> conflict = session.claimant.check(session.archiver.archive.ownership());
    List<ArchivedObject> snapshots = reader.snapshots();
    long base = snapshots.isEmpty() ? 0 : snapshots.get(snapshots.size() - 1).last().index();
    Optional<ArchivedObject> newest = Optional.empty();
    for (ArchivedObject snapshot : snapshots) {
      // The repair of an idle group's snapshot has the same index.
      if (snapshot.last().index() == base && reader.isComplete(snapshot)) {
        newest = Optional.of(snapshot);
      }
    }
    Optional<LogPoint> fork = Forks.find(reader, comparedIndex == 0 ? base : comparedIndex);
    if (fork.isEmpty() && gapEnd.index() >= comparedIndex) {
      fork = Forks.findAt(reader, gapEnd); // A copy's segment can fill the gap without any overlap.
    }
    if (fork.isPresent()) {
      return refuseFork(fork.get());
    }
    List<ArchivedObject> runs = reader.runs(base);
    long lastIndex = runs.stream().mapToLong(run -> run.last().index()).max().orElse(base);
    return new Finding(
        newest.isEmpty() ? Need.MISSING : need(newest.get(), runs, end), lastIndex, conflict);
  }

  /** Leaves a marker for readers and for the other writer, and always throws. */
  private Finding refuseFork(LogPoint safe) throws IOException {
    session.putVerified(session.reader.names.of(ObjectNames.FORKS, 0, safe, 0), Bytes.EMPTY);
    throw UploadSession.forked(safe);
  }

  private Need need(ArchivedObject newest, List<ArchivedObject> runs, LogPoint end) {
    if (TimelineReader.reach(newest.last(), runs).index() < end.index()) {
      return Need.MISSING;
    }
    long logBytes = runs.stream().mapToLong(ArchivedObject::sizeBytes).sum();
    // After a wrong clock, the age can be negative. A snapshot with a correct time is then due.
    long ageMillis =
        end.index() > newest.last().index()
            ? Math.abs(end.timeMillis() - newest.last().timeMillis())
            : 0;
    boolean isLong = logBytes >= Math.max(config.snapshotLogBytes(), newest.sizeBytes());
    long intervals =
        Math.max(
            1,
            Math.min(Retention.INTERVALS_MAX, 16 * newest.sizeBytes() / config.snapshotLogBytes()));
    // With a margin, because the last snapshot followed an earlier check by a moment.
    long dueMillis =
        config.snapshotInterval().minus(config.proofInterval().dividedBy(10)).toMillis();
    return isLong || ageMillis / intervals >= dueMillis ? Need.DUE : Need.NONE;
  }
}
