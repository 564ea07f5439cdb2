package io.balsa.raft.archive;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Workflow.Transition;
import io.balsa.raft.model.Entry;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Establishes that a session may write its timeline, and then starts its {@link LogUploader}. Confined to the archiver's lane.
 *
 * <pre>
 * CATCHING_UP ──► REGISTERING ──► OPENING ──► UPLOADING
 *   ▲   ▲  │        │   │ the timeline has no writer yet
 *   │   │  ▼        │   ▼
 *   │  WAITING ◄────┘  MARKING_ORIGIN
 *   └───────────────────┘
 * </pre>
 */
final class SessionStart {
  private enum State {
    /** Checks that an entry of this term is applied. While the log is replayed, the state may name a former timeline. */
    CATCHING_UP,
    /** Has the group record this leader as a {@link Writer} of the archive, in its replicated state. */
    REGISTERING,
    /** Pauses until the group may have made progress. */
    WAITING,
    /**
     * Writes an origin marker to the archive before the timeline's first writer is proposed. Once the group has recorded that
     * writer, its marker identifies the timeline's only location.
     */
    MARKING_ORIGIN,
    /** Checks that the archive is in the right location and contains this group's log, and claims its ownership. */
    OPENING,
    /** All checks have passed, and the {@link LogUploader} is running. */
    UPLOADING
  }

  private final UploadSession session;
  private final RaftNode<?> node;

  /** The writer for which this session has written an origin marker. Only the state MARKING_ORIGIN sets it. */
  private Writer marked = Writer.NONE;

  SessionStart(UploadSession session) {
    this.session = session;
    this.node = session.node;
  }

  void start() {
    new Workflow<>(session, this::handle).enter(State.CATCHING_UP);
  }

  private Transition<State> handle(State state) {
    return switch (state) {
      case CATCHING_UP -> catchUp();
      case REGISTERING -> Transition.to(register());
      case WAITING -> Transition.afterPause(State.CATCHING_UP);
      case MARKING_ORIGIN -> markOrigin();
      case OPENING -> open();
      case UPLOADING -> Transition.end();
    };
  }

  private Transition<State> catchUp() {
    return Transition.await(
        UploadSession.READ,
        node.queryApplied(Position::of),
        applied -> applied.term() >= session.term ? State.REGISTERING : State.WAITING,
        State.CATCHING_UP);
  }

  private State register() {
    Optional<Archiver.Target> target = session.archiver.targetOf(session.timeline);
    if (target.isEmpty()) {
      return State.WAITING;
    } else if (target.get().registry().isEmpty()) {
      return State.OPENING;
    }
    Writer.Registry registry = target.get().registry().get();
    NodeStatus now = node.status();
    if (registry.writers().isEmpty() && now.isLeader() && marked.term() != now.term()) {
      return State.MARKING_ORIGIN;
    }
    return session.registration.poll(registry, now) ? State.OPENING : State.WAITING;
  }

  private Transition<State> markOrigin() {
    Writer candidate = session.registration.candidate(node.status().term());
    var marking =
        session.blocking(() -> {
          var _ = session.open(); // Refuses another cluster's archive.
          session.markOrigin(candidate);
          return candidate;
        });
    return Transition.await(Archiver.OPEN, marking, this::onMarked, State.CATCHING_UP);
  }

  private State onMarked(Writer candidate) {
    marked = candidate;
    return State.CATCHING_UP;
  }

  /**
   * Checks the location, checks the stored head, and claims the archive. These form one step, so that an earlier refusal stays in
   * the status until all three have passed.
   */
  private Transition<State> open() {
    var opening =
        session.blocking(session::open).thenCompose(this::requireOwnLog).thenCompose(this::claim);
    return Transition.await(Archiver.OPEN, opening, this::onOpened, State.OPENING);
  }

  private State onOpened(Optional<TimelineHead> head) {
    new LogUploader(session).start(head);
    return State.UPLOADING;
  }

  /**
   * Fails if the archive's {@link TimelineHead} describes another log than this node's, as happens if a cluster was started from
   * a copied disk. Otherwise, returns the head.
   */
  private CompletableFuture<Optional<TimelineHead>> requireOwnLog(Optional<TimelineHead> head) {
    if (head.isEmpty()) {
      return CompletableFuture.completedFuture(head);
    }
    Position end = new Position(head.get().endTerm(), head.get().end());
    return awaitApplied(head.get())
        .thenCompose(applied -> session.read(Math.min(applied, end.index())))
        .thenApply(entries -> {
          if (contradictsLog(end, entries) || hasForeignWriter(head.get())) {
            String problem =
                "timeline %s continues another log, up to %s: this cluster or that one was started from a copied disk. It needs a new timeline"
                    .formatted(session.timeline.id(), end.point());
            throw new CompletionException(
                new RefusedException(problem, RefusedException.Remedy.NEW_TIMELINE));
          }
          return head;
        });
  }

  /**
   * Waits until this node knows the head's entry and writer, if they belong to its log, and returns an applied index. Avoids the read
   * barrier if possible, because the last node of a stopping group has no quorum.
   */
  private CompletableFuture<Long> awaitApplied(TimelineHead head) {
    boolean isKnown = head.end().index() <= node.status().appliedIndex() && !hasForeignWriter(head);
    return isKnown ? CompletableFuture.completedFuture(head.end().index()) : node.readBarrier();
  }

  private boolean hasForeignWriter(TimelineHead head) {
    return head.writer().isForeignTo(session.writers());
  }

  /**
   * Returns whether the archive's last entry, {@code end}, can't be an entry of this node's log.
   *
   * @param entries the log from {@code end} on, or its last applied entry if it is shorter; empty if that entry was compacted
   */
  private boolean contradictsLog(Position end, List<Entry> entries) {
    if (!entries.isEmpty()) {
      return !Position.of(entries.get(0)).equals(end);
    }
    NodeStatus now = node.status();
    Position base = Position.baseOf(now);
    return end.index() > now.appliedIndex()
        || (end.index() == base.index() && end.contradicts(base));
  }

  private CompletableFuture<Optional<TimelineHead>> claim(Optional<TimelineHead> head) {
    return session.blocking(() -> {
      session.claim();
      return head;
    });
  }
}
