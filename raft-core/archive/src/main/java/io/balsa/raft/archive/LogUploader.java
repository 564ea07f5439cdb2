package io.balsa.raft.archive;

import io.balsa.raft.LogBatch;
import io.balsa.raft.NodeStatus;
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
import java.util.function.BooleanSupplier;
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
  private static final String REGISTER = "record this leader in the group";

  private final UploadSession session;
  private final RaftNode<?> node;
  private final ProofLoop proofs;

  /** The uploads in order. The first is in progress. */
  private final Queue<Upload> queue = new ArrayDeque<>();

  /** The entries after {@code sealed}, which no segment contains yet. */
  private final List<Entry> open = new ArrayList<>();

  private Position sealed = Position.of(SnapshotMeta.NONE);
  private long openBytes;
  private long queuedBytes;
  private long dueNanos;
  private long startMillis;

  /** The outcome of the latest attempt to record this leader. */
  private CompletableFuture<String> registration = CompletableFuture.completedFuture("");

  private int registrationPolls;

  /** The proof in the latest head that this session has written. */
  private long writtenProofMillis;

  private boolean isHeartbeatDue;

  /**
   * A segment. Without a body, only the head moves to {@code last}.
   *
   * @param afterGap the first known entry, if the archive may lack earlier ones
   */
  private record Upload(long firstIndex, Position last, Bytes body, Optional<Position> afterGap) {}

  /** The entry with which the open segment will end. */
  private record Cut(long index, Bytes checkpoint) {}

  LogUploader(UploadSession session) {
    this.session = session;
    this.node = session.node;
    this.proofs = new ProofLoop(session, this::writeHeartbeat);
  }

  /** Waits until the state is current. While it replays the log, it may still name a former timeline. */
  void start() {
    session.then(
        READ,
        node.queryApplied(Position::of),
        state -> {
          var target = session.archiver.targetOf(session.timeline);
          if (state.term() >= session.term && target.isPresent()) {
            target.get().registry().ifPresentOrElse(this::register, this::open);
          } else {
            pause(this::start);
          }
        },
        this::start);
  }

  /**
   * Waits until the group has recorded a writer in this term, which no copy of the group can know. A node that loses its quorum
   * before that still uploads what it has acknowledged, as the last recorded writer. Such a session ends if the node continues to lead.
   */
  private void register(Writer.Registry registry) {
    NodeStatus now = node.status();
    Optional<Writer> last = registry.writers().stream().reduce((earlier, later) -> later);
    boolean isSlow = ++registrationPolls > READS_PER_UPLOAD / 2;
    boolean isEnding = !now.isLeader() || (isSlow && session.archiver.isFlushRequested());
    if (last.isPresent() && (last.get().term() >= session.term || isEnding)) {
      session.archiver.onOutcome(REGISTER, null);
      session.writer = last.get();
      session.hasEarlierWriter = last.get().term() < session.term;
      open();
      return;
    }
    // The first attempts may meet the end of an election, or another change.
    if (registrationPolls % (5 * READS_PER_UPLOAD) == 0) {
      session.archiver.onOutcome(
          REGISTER, new IOException(registration.getNow("no majority has responded")));
    }
    if (now.isLeader() && registration.isDone()) {
      registration =
          registry
              .add(new Writer(now.term(), node.runtime().secureRandom().nextLong()))
              .handle(
                  (result, failure) ->
                      String.valueOf(failure == null ? result : UploadSession.cause(failure)));
    }
    pause(this::start);
  }

  private void open() {
    var opened = session.blocking(session::open).thenCompose(this::compareWithLog);
    session.then(Archiver.OPEN, opened.thenCompose(this::claim), this::resume, this::open);
  }

  /** Returns the entry before the first one in the log. Its time is unknown. */
  private static Position base(NodeStatus status) {
    return new Position(status.baseTerm(), new LogPoint(status.firstIndex() - 1, 0));
  }

  private CompletableFuture<Optional<TimelineHead>> claim(Optional<TimelineHead> head) {
    return session.blocking(
        () -> {
          session.claim();
          return head;
        });
  }

  /** After a read barrier, this node has applied every entry that any leader of this log has archived. */
  private CompletableFuture<Optional<TimelineHead>> compareWithLog(Optional<TimelineHead> head) {
    if (head.isEmpty()) {
      return CompletableFuture.completedFuture(head);
    }
    Position end = new Position(head.get().endTerm(), head.get().end());
    BooleanSupplier isForeign = () -> head.get().writer().isForeignTo(session.writers());
    // The barrier needs a quorum, which the last node of a stopping group lacks.
    boolean isApplied = end.index() <= node.status().appliedIndex() && !isForeign.getAsBoolean();
    return (isApplied ? CompletableFuture.completedFuture(end.index()) : node.readBarrier())
        .thenCompose(applied -> read(Math.min(applied, end.index())))
        .thenApply(
            log -> {
              NodeStatus now = node.status();
              boolean isOtherLog =
                  log.isEmpty()
                      ? end.index() > now.appliedIndex()
                          || (end.index() == now.firstIndex() - 1 && end.contradicts(base(now)))
                      : !Position.of(log.get(0)).equals(end);
              if (isOtherLog || isForeign.getAsBoolean()) {
                String problem =
                    "timeline %s continues another log, up to %s: this cluster or that one was started from a copied disk. It needs a new timeline"
                        .formatted(session.timeline.id(), end.point());
                throw new CompletionException(
                    new RefusedException(problem, RefusedException.Remedy.NEW_TIMELINE));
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
      writtenProofMillis = head.get().provenMillis();
      session.provenMillis = writtenProofMillis;
      proofs.onUploaded(sealed.point(), Optional.of(sealed));
      poll();
    }
  }

  /** The start is the time of an entry of this term. A restored state is older, and would overlap the parent timeline. */
  private void beginTimeline() {
    session.then(
        READ,
        node.queryApplied(Position::of),
        state -> {
          startMillis = state.point().timeMillis();
          skipToOldest(state);
        },
        this::beginTimeline);
  }

  private void skipToOldest() {
    session.then(READ, node.queryApplied(Position::of), this::skipToOldest, this::skipToOldest);
  }

  /** Continues at the oldest entry of the log, because another leader may be uploading an earlier state than this one. */
  private void skipToOldest(Position state) {
    Position base = base(node.status());
    session.then(
        READ,
        read(Math.min(state.index(), base.index() + 1)),
        oldest -> {
          if (oldest.isEmpty() || sealed.index() == 0) {
            enqueue(oldest.isEmpty() ? state : Position.of(oldest.get(0)), Bytes.EMPTY);
          } else { // An archived object may end just before this entry.
            sealed = base;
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
      Bytes body = ObjectCodec.encode(new ObjectCodec.SegmentBody(sealed, open, checkpoint));
      enqueue(Position.of(open.get(open.size() - 1)), body);
      open.clear();
      openBytes = 0;
    }
  }

  /** Waits until the store has accepted all earlier entries, and then leaves out the compacted ones. */
  private void skipCompacted() {
    if (!queue.isEmpty() || session.archiver.hasSuccessor()) { // whose log may be longer
      pause(this::skipCompacted);
    } else {
      logger.warn(
          "archive: entry {} was compacted before this node could upload it; continuing after a gap, unless another leader has uploaded it",
          sealed.index() + 1);
      skipToOldest();
    }
  }

  private void enqueue(Position last, Bytes body) {
    long firstIndex = sealed.index() + 1;
    Optional<Position> afterGap =
        body.isEmpty()
            ? Optional.of(last)
            : Optional.of(sealed).filter(base -> base.point().timeMillis() == 0);
    sealed = last;
    enqueue(new Upload(firstIndex, last, body, afterGap));
  }

  /** Every upload writes the head, so only an idle group needs one for this purpose. */
  private void writeHeartbeat() {
    isHeartbeatDue = !queue.isEmpty();
    if (queue.isEmpty() && sealed.term() != 0) {
      enqueue(new Upload(sealed.index() + 1, sealed, Bytes.EMPTY, Optional.empty()));
    }
  }

  private void enqueue(Upload upload) {
    queue.add(upload);
    queuedBytes += upload.body().size();
    if (queue.size() == 1) {
      uploadFirst();
    }
  }

  private void uploadFirst() {
    Upload upload = queue.element();
    long provenMillis = session.provenMillis;
    isHeartbeatDue = false;
    session.then(
        "upload the log",
        session.blocking(() -> put(upload, provenMillis)),
        last -> {
          queuedBytes -= queue.remove().body().size();
          if (provenMillis != writtenProofMillis) {
            writtenProofMillis = provenMillis;
            session.archiver.onProven(provenMillis);
          }
          if (!queue.isEmpty()) {
            uploadFirst();
          } else if (isHeartbeatDue) {
            writeHeartbeat();
          }
          proofs.onUploaded(last, upload.afterGap());
        },
        this::uploadFirst);
  }

  /** Runs on the pool. */
  private LogPoint put(Upload upload, long provenMillis) throws IOException {
    LogPoint last = upload.last().point();
    Bytes body = upload.body();
    if (!body.isEmpty()) {
      session.putVerified(
          session.nameOf(ObjectNames.LOG, upload.firstIndex(), last, body.size()), body);
    }
    long beat = node.runtime().secureRandom().nextLong();
    TimelineHead head =
        new TimelineHead(
            session.timeline,
            node.identity().cluster(),
            startMillis,
            last,
            upload.last().term(),
            session.writer,
            beat,
            provenMillis);
    var unused = session.put(session.reader.names.head(), ObjectCodec.encode(head));
    return last;
  }

  private void pause(Runnable next) {
    var unused = session.later(session.config.uploadInterval().dividedBy(READS_PER_UPLOAD), next);
  }
}
