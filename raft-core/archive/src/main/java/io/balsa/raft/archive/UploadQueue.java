package io.balsa.raft.archive;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.SnapshotMeta;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/**
 * Uploads the segments of a session one at a time and in order, and rewrites the timeline's head after each. A failed upload is
 * repeated. Confined to the archiver's lane.
 */
final class UploadQueue {
  private final UploadSession session;
  private final RaftNode<?> node;
  private final ProofLoop proofs;

  /** The uploads in order. The first is in progress. */
  private final Queue<Upload> queue = new ArrayDeque<>();

  /** The last entry that is queued or uploaded. */
  private Position end = Position.of(SnapshotMeta.NONE);

  private long queuedBytes;
  private long startMillis;

  /**
   * The time at which the archive was last confirmed to be restorable, according to the latest {@link TimelineHead} that this
   * session has written or resumed from.
   */
  private long writtenProofMillis;

  private boolean isHeartbeatDue;

  /**
   * A segment to upload. With an empty body, the upload only advances the timeline's head to {@code last}.
   *
   * @param afterGap the first known entry, if the archive may lack earlier ones
   */
  private record Upload(long firstIndex, Position last, Bytes body, Optional<Position> afterGap) {}

  UploadQueue(UploadSession session) {
    this.session = session;
    this.node = session.node;
    this.proofs = new ProofLoop(session, this::writeHeartbeat);
  }

  /** Sets the start time of a {@link Timeline} that the archive doesn't contain yet. */
  void begin(long timeMillis) {
    startMillis = timeMillis;
  }

  /** Resumes uploading after the last entry that the archive's {@link TimelineHead} records. */
  void resume(TimelineHead head) {
    startMillis = head.startMillis();
    end = new Position(head.endTerm(), head.end());
    writtenProofMillis = head.provenMillis();

    proofs.onUploaded(end.point(), Optional.of(end));
  }

  Position end() {
    return end;
  }

  /** Returns whether entries await their upload. Heartbeats don't count, because with a slow store one is always queued. */
  boolean hasSegments() {
    return queuedBytes > 0;
  }

  boolean isFull() {
    return queuedBytes >= session.config.bufferBytes();
  }

  /** Advances the timeline's head to {@code last} without uploading the entries up to it, which leaves a gap in the archive. */
  void skipTo(Position last) {
    end = last;
    enqueue(new Upload(last.index() + 1, last, Bytes.EMPTY, Optional.of(last)));
  }

  /** Queues a segment. If the time of its previous entry is unknown, the archive may lack that entry. */
  void add(ObjectCodec.SegmentBody segment) {
    Position previous = segment.previous();
    Optional<Position> afterGap = Optional.of(previous).filter(base -> !base.hasTime());
    end = segment.last();
    enqueue(new Upload(previous.index() + 1, end, ObjectCodec.encode(segment), afterGap));
  }

  /**
   * Rewrites the timeline's head as a sign of life. Every upload rewrites the head, so this queues an empty upload only if the
   * queue is empty.
   */
  private void writeHeartbeat() {
    isHeartbeatDue = !queue.isEmpty();
    if (queue.isEmpty() && end.hasTerm()) {
      enqueue(new Upload(end.index() + 1, end, Bytes.EMPTY, Optional.empty()));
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
    long provenMillis = proofs.provenMillis().orElse(writtenProofMillis);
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

  /** Uploads the segment, if any, and then records its end in the {@link TimelineHead}. Blocks, so it runs on the archiver's pool. */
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
            session.registration.writer(),
            beat,
            provenMillis);
    var _ = session.put(session.reader.names.head(), ObjectCodec.encode(head));
    return last;
  }
}
