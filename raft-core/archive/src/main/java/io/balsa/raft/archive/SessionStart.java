package io.balsa.raft.archive;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/**
 * Establishes that a session may write its timeline, and then starts its {@link LogUploader}. Each step is repeated until it
 * succeeds, or the session ends. Confined to the archiver's lane.
 *
 * <pre>
 * start ──► register ──► open ──► compareWithLog ──► claim ──► LogUploader
 *   ▲           │ the timeline has no writer yet
 *   └──── markOrigin
 * </pre>
 */
final class SessionStart {
  private static final String REGISTER = "record this leader in the group";

  private final UploadSession session;
  private final RaftNode<?> node;

  /** The outcome of the latest attempt to record this leader. */
  private CompletableFuture<String> registration = CompletableFuture.completedFuture("");

  private int registrationPolls;

  /** The writer that this node proposes in its current term. */
  private Writer candidate = Writer.NONE;

  private boolean hasMarkedOrigin;

  SessionStart(UploadSession session) {
    this.session = session;
    this.node = session.node;
  }

  /** Waits until the state is current. While it replays the log, it may still name a former timeline. */
  void start() {
    session.then(
        UploadSession.READ,
        node.queryApplied(Position::of),
        state -> {
          var target = session.archiver.targetOf(session.timeline);
          if (state.term() >= session.term && target.isPresent()) {
            target.get().registry().ifPresentOrElse(this::register, this::open);
          } else {
            session.pause(this::start);
          }
        },
        this::start);
  }

  /**
   * Waits until the group has recorded a writer in this term, which no copy of the group can know. A node that loses its quorum
   * before that still uploads what it has acknowledged, as the last recorded writer, if there is one. Such a session ends if the
   * node continues to lead.
   */
  private void register(Writer.Registry registry) {
    NodeStatus now = node.status();
    List<Writer> writers = registry.writers();
    if (candidate.term() != now.term()) {
      candidate = new Writer(now.term(), node.runtime().secureRandom().nextLong());
      hasMarkedOrigin = false;
    }
    if (writers.isEmpty() && now.isLeader() && !hasMarkedOrigin) {
      markOrigin(candidate);
      return;
    }
    Optional<Writer> last = writers.stream().reduce((earlier, later) -> later);
    boolean isSlow = ++registrationPolls > UploadSession.READS_PER_UPLOAD / 2;
    boolean isEnding = !now.isLeader() || (isSlow && session.archiver.isFlushRequested());
    if (last.isPresent() && (last.get().term() >= session.term || isEnding)) {
      session.archiver.onOutcome(REGISTER, null);
      session.firstWriter = writers.get(0);
      session.writer = last.get();
      session.hasEarlierWriter = last.get().term() < session.term;
      open();
      return;
    }
    // The first attempts may meet the end of an election, or another change.
    if (registrationPolls % (5 * UploadSession.READS_PER_UPLOAD) == 0) {
      session.archiver.onOutcome(
          REGISTER, new IOException(registration.getNow("no majority has responded")));
    }
    if (now.isLeader() && registration.isDone()) {
      registration =
          registry
              .add(candidate)
              .handle(
                  (result, failure) ->
                      String.valueOf(failure == null ? result : UploadSession.cause(failure)));
    }
    session.pause(this::start);
  }

  /** Precedes the proposal of a first writer, so that exactly one location has the origin of whichever the group records. */
  private void markOrigin(Writer first) {
    session.then(
        Archiver.OPEN,
        session.blocking(
            () -> {
              var unused = session.open(); // Refuses another cluster's archive.
              session.markOrigin(first);
              return true;
            }),
        isMarked -> {
          hasMarkedOrigin = isMarked;
          start();
        },
        this::start);
  }

  private void open() {
    var opened = session.blocking(session::open).thenCompose(this::compareWithLog);
    session.then(
        Archiver.OPEN,
        opened.thenCompose(this::claim),
        new LogUploader(session)::start,
        this::open);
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
        .thenCompose(applied -> session.read(Math.min(applied, end.index())))
        .thenApply(
            log -> {
              NodeStatus now = node.status();
              boolean isOtherLog =
                  log.isEmpty()
                      ? end.index() > now.appliedIndex()
                          || (end.index() == now.firstIndex() - 1
                              && end.contradicts(Position.baseOf(now)))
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
}
