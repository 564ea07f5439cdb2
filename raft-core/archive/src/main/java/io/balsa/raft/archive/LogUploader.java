package io.balsa.raft.archive;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cuts the log into segments for the {@link UploadQueue}. It reads the log much more often than it uploads, and also during
 * uploads, because a busy log is compacted within fractions of a second. Exactly one step is pending at any time. Confined to
 * the archiver's lane.
 *
 * <pre>
 * start ── the timeline exists ──► poll ◄──► readThrough
 *   │                               ▲             │ the next entry was compacted
 *   ▼                               │             ▼
 * beginTimeline ────────────► skipToOldest ◄── skipCompacted
 * </pre>
 */
final class LogUploader {
  private static final Logger logger = LoggerFactory.getLogger(LogUploader.class);

  private final UploadSession session;
  private final RaftNode<?> node;
  private final UploadQueue uploads;

  /** The entries after the end of the uploads, which no segment contains yet. */
  private final List<Entry> open = new ArrayList<>();

  private long openBytes;
  private long dueNanos;

  /** The entry with which the open segment will end. */
  private record Cut(long index, Bytes checkpoint) {}

  LogUploader(UploadSession session) {
    this.session = session;
    this.node = session.node;
    this.uploads = new UploadQueue(session);
  }

  /** @param head the stored head of the timeline; empty if the timeline is new */
  void start(Optional<TimelineHead> head) {
    if (head.isEmpty()) {
      beginTimeline();
    } else {
      uploads.resume(head.get());
      poll();
    }
  }

  /** The start is the time of an entry of this term. A restored state is older, and would overlap the parent timeline. */
  private void beginTimeline() {
    session.then(
        UploadSession.READ,
        node.queryApplied(Position::of),
        state -> {
          uploads.begin(state.point().timeMillis());
          skipToOldest(state);
        },
        this::beginTimeline);
  }

  private void skipToOldest() {
    session.then(
        UploadSession.READ,
        node.queryApplied(Position::of),
        this::skipToOldest,
        this::skipToOldest);
  }

  /** Continues at the oldest entry of the log, because another leader may be uploading an earlier state than this one. */
  private void skipToOldest(Position state) {
    Position base = Position.baseOf(node.status());
    session.then(
        UploadSession.READ,
        session.read(Math.min(state.index(), base.index() + 1)),
        oldest -> {
          if (oldest.isEmpty() || uploads.end().index() == 0) {
            uploads.skipTo(oldest.isEmpty() ? state : Position.of(oldest.get(0)));
          } else { // An archived object may end just before this entry.
            uploads.add(new ObjectCodec.SegmentBody(base, oldest.subList(0, 1), Bytes.EMPTY));
          }
          poll();
        },
        this::skipToOldest);
  }

  /** Waits for new entries, and reads them. Ends the segment at the applied entry if an upload is due. */
  private void poll() {
    long applied = node.status().appliedIndex();
    boolean isDue = node.runtime().nanoTime() >= dueNanos || session.archiver.isFlushRequested();
    if (applied <= uploads.end().index()) {
      session.then(
          UploadSession.READ,
          session.read(uploads.end().index() + 1),
          entries -> poll(),
          this::poll); // waits while idle
    } else if (isDue && uploads.isEmpty()) {
      dueNanos = node.runtime().nanoTime() + session.config.uploadInterval().toNanos();
      var cut = node.queryApplied(meta -> new Cut(meta.index(), session.archiver.checkpoint.get()));
      session.then(
          UploadSession.READ,
          cut,
          at -> readThrough(at.index(), () -> seal(at.checkpoint())),
          this::poll);
    } else {
      readThrough(applied, () -> {});
    }
  }

  /** Adds the entries through {@code index} to the open segment. Pauses while the queue is full. */
  private void readThrough(long index, Runnable onReached) {
    long next = uploads.end().index() + open.size() + 1;
    if (next > index) {
      onReached.run();
      session.pause(this::poll);
    } else if (uploads.isFull()) {
      session.pause(() -> readThrough(index, onReached));
    } else {
      session.then(
          UploadSession.READ,
          session.read(next),
          entries -> {
            if (entries.isEmpty()) {
              seal(Bytes.EMPTY);
              skipCompacted();
            } else {
              entries.stream().limit(index - next + 1).forEach(this::append);
              readThrough(index, onReached);
            }
          },
          this::poll);
    }
  }

  /** A step of the clock ends a segment, so that the names of the segments show it. */
  private void append(Entry entry) {
    boolean isStep =
        !open.isEmpty()
            && Math.abs(entry.timeMillis() - open.get(open.size() - 1).timeMillis())
                > Entry.SKEW_MILLIS;
    if (isStep || openBytes + entry.sizeBytes() > session.config.objectBytes()) {
      seal(Bytes.EMPTY);
    }
    open.add(entry);
    openBytes += entry.sizeBytes();
  }

  private void seal(Bytes checkpoint) {
    if (!open.isEmpty()) {
      uploads.add(new ObjectCodec.SegmentBody(uploads.end(), open, checkpoint));
      open.clear();
      openBytes = 0;
    }
  }

  /** Waits until the store has accepted all earlier entries, and then leaves out the compacted ones. */
  private void skipCompacted() {
    if (!uploads.isEmpty() || session.archiver.hasSuccessor()) { // whose log may be longer
      session.pause(this::skipCompacted);
    } else {
      logger.warn(
          "archive: entry {} was compacted before this node could upload it; continuing after a gap, unless another leader has uploaded it",
          uploads.end().index() + 1);
      skipToOldest();
    }
  }
}
