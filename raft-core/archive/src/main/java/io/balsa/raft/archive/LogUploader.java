package io.balsa.raft.archive;

import static io.balsa.raft.archive.UploadSession.READ;

import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Workflow.Transition;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.SnapshotMeta;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the log into segments for the {@link UploadQueue}. It reads much more often than it uploads, and also during uploads, because
 * a busy log is compacted within fractions of a second. Confined to the archiver's lane.
 *
 * <pre>
 * new timeline                   existing timeline
 *     ▼                                ▼
 * BEGINNING ──► SKIPPING ─────────► POLLING ◄──► IDLE
 *                  ▲                 ▲   └─────► CUTTING
 *              LOCATING              │              │
 *                  ▲                 ▼              │
 *              DRAINING ◄────────── READING ◄───────┘
 *                         compacted
 * </pre>
 */
final class LogUploader {
  private static final Logger logger = LoggerFactory.getLogger(LogUploader.class);

  private enum State {
    /** Determines the start time of a new timeline. */
    BEGINNING,
    /** Moves to the oldest entry of the log, and leaves out all earlier ones. */
    SKIPPING,
    /** Decides whether to wait, to read ahead, or to end the segment. */
    POLLING,
    /** Waits for a new entry. All applied entries are queued or uploaded. */
    IDLE,
    /** Asks the state machine for the entry and the checkpoint with which the segment will end. */
    CUTTING,
    /** Adds entries to the open segment, through the index in {@code goal}. Pauses while the upload queue is full. */
    READING,
    /** Waits for the queued uploads, because the next entry was compacted. */
    DRAINING,
    /** Determines the last applied entry, which is the furthest that SKIPPING may advance. */
    LOCATING
  }

  /** The last entry that the state READING reads. The checkpoint is present if the segment ends with this entry. */
  private record Goal(long index, Optional<Bytes> checkpoint) {}

  private final UploadSession session;
  private final RaftNode<?> node;
  private final UploadQueue uploads;
  private final OpenSegment segment;

  /** The entry through which the state READING reads. Only {@link #readThrough} sets it. */
  private Goal goal = new Goal(0, Optional.empty());

  /** The furthest entry to which the state SKIPPING may advance. Only {@link #skipAtMostTo} sets it. */
  private Position skipLimit = Position.of(SnapshotMeta.NONE);

  /** The time at which the open segment is due to be ended and uploaded. Only the state CUTTING sets it. */
  private long dueNanos;

  LogUploader(UploadSession session) {
    this.session = session;
    this.node = session.node;
    this.uploads = new UploadQueue(session);
    this.segment = new OpenSegment(uploads, session.config.objectBytes());
  }

  /**
   * Starts to upload the log, after the end that the archive has recorded, if any.
   *
   * @param head the stored head of the timeline; empty if the timeline is new
   */
  void start(Optional<TimelineHead> head) {
    head.ifPresent(uploads::resume);
    new Workflow<>(session, this::handle).enter(head.isEmpty() ? State.BEGINNING : State.POLLING);
  }

  private Transition<State> handle(State state) {
    return switch (state) {
      case BEGINNING -> begin();
      case SKIPPING -> skip();
      case POLLING -> Transition.to(poll());
      case IDLE -> awaitEntry();
      case CUTTING -> cut();
      case READING -> read();
      case DRAINING -> drain();
      case LOCATING -> locate();
    };
  }

  /**
   * Starts a new timeline at the time of the last applied entry, which is from this term. The time of a restored state is older,
   * and would overlap the parent timeline.
   */
  private Transition<State> begin() {
    return Transition.await(
        READ,
        node.queryApplied(Position::of),
        applied -> {
          uploads.begin(applied.point().timeMillis());
          return skipAtMostTo(applied);
        },
        State.BEGINNING);
  }

  private Transition<State> locate() {
    return Transition.await(
        READ, node.queryApplied(Position::of), this::skipAtMostTo, State.LOCATING);
  }

  private State skipAtMostTo(Position applied) {
    skipLimit = applied;
    return State.SKIPPING;
  }

  /**
   * Advances to the oldest entry that is still in the log. Skips no further, because another leader may be uploading a snapshot
   * of an earlier state than this node's.
   */
  private Transition<State> skip() {
    Position base = Position.baseOf(node.status());
    var oldest = session.read(Math.min(skipLimit.index(), base.index() + 1));
    return Transition.await(READ, oldest, entries -> onOldest(base, entries), State.LOCATING);
  }

  private State onOldest(Position base, List<Entry> oldest) {
    LogPoint end = uploads.end().point();
    if (end.index() > 0) {
      reportGap(end, oldest.isEmpty() ? skipLimit.index() : base.index(), skipLimit.point());
    }
    if (oldest.isEmpty() || uploads.end().index() == 0) {
      uploads.skipTo(oldest.isEmpty() ? skipLimit : Position.of(oldest.get(0)));
    } else { // An archived object may end just before this entry.
      uploads.add(new ObjectCodec.SegmentBody(base, oldest.subList(0, 1), Bytes.EMPTY));
    }
    return State.POLLING;
  }

  /**
   * Reports the skipped entries as a gap, unless another leader has uploaded them.
   *
   * @param applied the earliest state that the snapshot after the gap can have
   */
  private void reportGap(LogPoint end, long lastSkipped, LogPoint applied) {
    var reach =
        session.blocking(() -> {
          Runs runs = new Runs();
          session.reader.forEachSegment(end.index(), runs::add);
          return runs.reach(end);
        });
    session.then(
        "look for a gap",
        reach,
        last -> {
          if (last.index() < lastSkipped) {
            session.archiver.onGap(new Archiver.Gap(last, applied));
          }
        },
        () -> reportGap(end, lastSkipped, applied));
  }

  private State poll() {
    long applied = node.status().appliedIndex();
    boolean isDue = node.runtime().nanoTime() >= dueNanos || session.archiver.isFlushRequested();
    if (applied <= uploads.end().index()) {
      return State.IDLE;
    }
    return isDue && !uploads.hasSegments()
        ? State.CUTTING
        : readThrough(new Goal(applied, Optional.empty()));
  }

  private Transition<State> awaitEntry() {
    return Transition.await(
        READ, session.read(segment.nextIndex()), entries -> State.POLLING, State.POLLING);
  }

  private Transition<State> cut() {
    dueNanos = node.runtime().nanoTime() + session.config.uploadInterval().toNanos();
    var end =
        node.queryApplied(
            meta -> new Goal(meta.index(), Optional.of(session.archiver.checkpoint.get())));
    return Transition.await(READ, end, this::readThrough, State.POLLING);
  }

  private State readThrough(Goal next) {
    goal = next;
    return State.READING;
  }

  private Transition<State> read() {
    if (segment.nextIndex() > goal.index()) {
      goal.checkpoint().ifPresent(segment::seal);
      return Transition.afterPause(State.POLLING);
    }
    return uploads.isFull()
        ? Transition.afterPause(State.READING)
        : Transition.await(READ, session.read(segment.nextIndex()), this::onRead, State.POLLING);
  }

  private State onRead(List<Entry> entries) {
    if (entries.isEmpty()) {
      segment.seal(Bytes.EMPTY);
      return State.DRAINING;
    }
    entries.stream().takeWhile(entry -> entry.index() <= goal.index()).forEach(segment::append);
    return State.READING;
  }

  /**
   * Waits for the queued uploads, and then continues after the compacted entries. A former leader keeps waiting instead of
   * leaving a gap, because its successor's log may still have these entries.
   */
  private Transition<State> drain() {
    if (uploads.hasSegments() || session.archiver.hasSuccessor()) {
      return Transition.afterPause(State.DRAINING);
    }
    logger.warn(
        "archive: entry {} was compacted before this node could upload it; continuing after a gap, unless another leader has uploaded it",
        segment.nextIndex());
    return Transition.to(State.LOCATING);
  }
}
