package io.balsa.raft.archive;

import io.balsa.raft.LogBatch;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.LogCompactedException;
import io.balsa.raft.model.SnapshotMeta;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cuts the log into segments, and uploads them in order. It reads the log much more often than it uploads, and also
 * during uploads, because a busy log is compacted within fractions of a second. Confined to the archiver's lane.
 */
final class LogUploader {
  private static final Logger logger = LoggerFactory.getLogger(LogUploader.class);
  private static final int READS_PER_UPLOAD = 25;
  private static final String READ = "read the log";

  private final UploadSession session;
  private final RaftNode<?> node;
  private final SnapshotSchedule snapshots;

  /** The uploads in order. The first is in progress. */
  private final Queue<Upload> queue = new ArrayDeque<>();

  /** The entries after {@code sealed}, which no segment contains yet. */
  private final List<Entry> open = new ArrayList<>();

  private Position sealed = Position.of(SnapshotMeta.NONE);
  private long openBytes;
  private long queuedBytes;
  private long dueNanos;
  private long startMillis;

  /** Whether the head contradicts this log. It is remembered, because a compaction removes the evidence. */
  private volatile boolean isOtherLog;

  /**
   * A segment. Without a body, only the head moves to {@code last}.
   *
   * @param followsGap whether the archive may lack earlier entries
   */
  private record Upload(long firstIndex, Position last, Bytes body, boolean followsGap) {}

  /** The entry with which the open segment will end. */
  private record Cut(long index, Bytes checkpoint) {}

  LogUploader(UploadSession session) {
    this.session = session;
    this.node = session.node;
    this.snapshots = new SnapshotSchedule(session);
  }

  void start() {
    var admitted = session.blocking(() -> session.archiver.archive.admit(session.timeline));
    session.then(
        "open the archive", admitted.thenCompose(this::compareWithLog), this::resume, this::start);
  }

  /** After a read barrier, this node has applied every entry that any leader of this log has archived. */
  private CompletableFuture<Optional<TimelineHead>> compareWithLog(Optional<TimelineHead> head) {
    if (head.isEmpty()) {
      return CompletableFuture.completedFuture(head);
    }
    Position end = new Position(head.get().endTerm(), head.get().end());
    // The barrier needs a quorum, which the last node of a stopping group lacks.
    boolean isApplied = end.index() <= node.status().appliedIndex();
    return (isApplied ? CompletableFuture.completedFuture(end.index()) : node.readBarrier())
        .thenCompose(applied -> read(Math.min(applied, end.index())))
        .thenApply(
            log -> {
              isOtherLog |=
                  log.isEmpty()
                      ? end.index() > node.status().appliedIndex()
                      : !Position.of(log.get(0)).equals(end);
              if (isOtherLog) {
                String problem =
                    "describes another log: a new or restored cluster needs a new timeline or an empty location";
                throw new CompletionException(
                    new ArchiveException(session.reader.names.head(), problem));
              }
              return head;
            });
  }

  private void resume(Optional<TimelineHead> head) {
    if (head.isEmpty()) {
      beginTimeline();
    } else {
      startMillis = head.get().startMillis();
      sealed = new Position(head.get().endTerm(), head.get().end());
      snapshots.onUploaded(sealed.point(), /* followsGap= */ true);
      poll();
    }
  }

  /** The start is the time of an entry of this term. A restored state is older, and would overlap the parent timeline. */
  private void beginTimeline() {
    session.then(
        READ,
        node.queryApplied(Position::of),
        state -> {
          if (state.term() < node.status().term()) {
            pause(this::beginTimeline);
          } else {
            startMillis = state.point().timeMillis();
            skipToOldest(state);
          }
        },
        this::beginTimeline);
  }

  private void skipToOldest() {
    session.then(READ, node.queryApplied(Position::of), this::skipToOldest, this::skipToOldest);
  }

  /** Continues at the oldest entry of the log, because another leader may be uploading an earlier state than this one. */
  private void skipToOldest(Position state) {
    session.then(
        READ,
        read(Math.max(sealed.index() + 1, Math.min(state.index(), node.status().firstIndex()))),
        oldest -> {
          if (oldest.isEmpty() || sealed.index() == 0) {
            enqueue(oldest.isEmpty() ? state : Position.of(oldest.get(0)), Bytes.EMPTY);
          } else { // An archived snapshot may end just before this entry.
            sealed = new Position(0, new LogPoint(oldest.get(0).index() - 1, 0));
            append(oldest.get(0));
            seal(Bytes.EMPTY);
          }
          poll();
        },
        this::skipToOldest);
  }

  private void poll() {
    long applied = node.status().appliedIndex();
    boolean isDue = node.runtime().nanoTime() >= dueNanos || session.archiver.isFlushRequested();
    if (applied <= sealed.index()) {
      session.then(
          READ, read(sealed.index() + 1), entries -> poll(), this::poll); // waits while idle
    } else if (isDue && queue.isEmpty()) {
      dueNanos = node.runtime().nanoTime() + session.config.uploadInterval().toNanos();
      var cut = node.queryApplied(meta -> new Cut(meta.index(), session.archiver.checkpoint.get()));
      session.then(
          READ, cut, at -> readThrough(at.index(), () -> seal(at.checkpoint())), this::poll);
    } else {
      readThrough(applied, () -> {});
    }
  }

  private void readThrough(long index, Runnable onReached) {
    long next = sealed.index() + open.size() + 1;
    if (next > index) {
      onReached.run();
      pause(this::poll);
    } else if (queuedBytes >= session.config.bufferBytes()) {
      pause(() -> readThrough(index, onReached));
    } else {
      session.then(
          READ,
          read(next),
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

  /** Returns no entries if the first one was compacted. */
  private CompletableFuture<List<Entry>> read(long index) {
    return node.readLog(index)
        .thenApply(LogBatch::entries)
        .exceptionallyCompose(
            e ->
                UploadSession.cause(e) instanceof LogCompactedException
                    ? CompletableFuture.completedFuture(List.of())
                    : CompletableFuture.failedFuture(e));
  }

  private void append(Entry entry) {
    if (openBytes + entry.sizeBytes() > session.config.objectBytes()) {
      seal(Bytes.EMPTY);
    }
    open.add(entry);
    openBytes += entry.sizeBytes();
  }

  private void seal(Bytes checkpoint) {
    if (!open.isEmpty()) {
      Bytes body = ObjectCodec.encode(new ObjectCodec.SegmentBody(sealed, open, checkpoint));
      enqueue(Position.of(open.get(open.size() - 1)), body);
      open.clear();
      openBytes = 0;
    }
  }

  /**
   * Waits until the store has accepted all earlier entries. Another leader may have uploaded the compacted ones: the head
   * lags behind the segments after a crash or a late put.
   */
  private void skipCompacted() {
    if (!queue.isEmpty() || session.archiver.hasSuccessor()) { // whose log may be longer
      pause(this::skipCompacted);
      return;
    }
    long last = sealed.index();
    session.then(
        "find the end of the archive",
        session.blocking(() -> session.reader.endAfter(last)),
        end -> {
          if (end.isPresent()) {
            enqueue(end.get(), Bytes.EMPTY);
            poll();
          } else {
            logger.warn(
                "archive: entry {} was compacted before its upload; continuing with a new snapshot",
                last + 1);
            skipToOldest();
          }
        },
        this::skipCompacted);
  }

  private void enqueue(Position last, Bytes body) {
    queue.add(new Upload(sealed.index() + 1, last, body, body.isEmpty() || sealed.term() == 0));
    queuedBytes += body.size();
    sealed = last;
    if (queue.size() == 1) {
      uploadFirst();
    }
  }

  private void uploadFirst() {
    Upload upload = queue.element();
    session.then(
        "upload the log",
        session.blocking(() -> put(upload)),
        last -> {
          queuedBytes -= queue.remove().body().size();
          snapshots.onUploaded(last, upload.followsGap());
          if (!queue.isEmpty()) {
            uploadFirst();
          }
        },
        this::uploadFirst);
  }

  /** Runs on the pool. */
  private LogPoint put(Upload upload) throws IOException {
    ObjectNames names = session.reader.names;
    LogPoint last = upload.last().point();
    Bytes body = upload.body();
    if (!body.isEmpty()) {
      session.put(names.of(ObjectNames.LOG, upload.firstIndex(), last, body.size()), body);
    }
    TimelineHead head = new TimelineHead(session.timeline, startMillis, last, upload.last().term());
    session.put(names.head(), ObjectCodec.encode(head));
    return last;
  }

  private void pause(Runnable next) {
    session.later(session.config.uploadInterval().dividedBy(READS_PER_UPLOAD), next);
  }
}
