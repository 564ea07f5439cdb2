package io.balsa.raft.recipes;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The session of this process. After its start and after changes of the membership, it declares the schema of this
 * version. If the session expires, a new one is opened. Thread-safe.
 */
final class Connection {
  private static final Logger log = LoggerFactory.getLogger(Connection.class);

  /** The maximum number of commands that wait for a session. An open session has a limit of its own. */
  private static final int WAITING_CALLS_MAX = 10_000;

  private final RaftNode<SessionResult<Bytes>> node;
  private final NodeClock clock;
  private final RaftRuntime.Lane listenerLane;
  private final ObjectsMachine machine;
  private final SessionLimits limits;
  private final Consumer<NodeStatus> listener = this::onStatus;
  private final AtomicInteger waitingCalls = new AtomicInteger();
  private final List<Runnable> sessionListeners = new CopyOnWriteArrayList<>();

  /** The sessions of other processes for which a command that closes them is in flight. */
  private final Set<Long> closing = ConcurrentHashMap.newKeySet();

  // The following fields are guarded by the monitor of this object.
  private CompletableFuture<RaftSession<Bytes>> session = new CompletableFuture<>();
  private boolean isClosed;

  Connection(RaftNode<SessionResult<Bytes>> node, ObjectsMachine machine, SessionLimits limits) {
    this.node = node;
    this.clock = new NodeClock(node);
    this.listenerLane = node.runtime().lane("balsa-object-listener");
    this.machine = machine;
    this.limits = limits;
  }

  void open() {
    openSession();
    node.addListener(listener);
    var unused =
        node.stopped().whenComplete((done, failure) -> sessionListeners.forEach(Runnable::run));
  }

  RaftNode<SessionResult<Bytes>> node() {
    return node;
  }

  NodeClock clock() {
    return clock;
  }

  /** Returns the lane on which the listeners of all objects run. */
  RaftRuntime.Lane listenerLane() {
    return listenerLane;
  }

  /** Starts the time limit of a call. */
  TimeLimit limit(String call, Duration timeout) {
    return new TimeLimit(clock, call, timeout, clock.nanoTime() + timeout.toNanos());
  }

  synchronized CompletableFuture<RaftSession<Bytes>> session() {
    return session;
  }

  /** Returns the id of the newest session; 0 while it is opening, or if this process can no longer follow its state. */
  synchronized long sessionId() {
    boolean isFollowing =
        !isClosed
            && !node.stopped().isDone()
            && node.status().participation() != Participation.REMOVED;
    return isFollowing && session.isDone() && !session.isCompletedExceptionally()
        ? session.getNow(null).id()
        : 0;
  }

  /** Registers a listener that runs when {@link #sessionId} may have changed without a change of the replicated state. */
  void addSessionListener(Runnable sessionListener) {
    sessionListeners.add(sessionListener);
  }

  /**
   * Proposes a command. The session retries it until the time limit. If the session expires before the command was applied,
   * the next session proposes it.
   *
   * @param encoder encodes the command for the session with this id
   * @param task if it already has a session, the command fails if this session has expired
   */
  CompletableFuture<Bytes> propose(LongFunction<Bytes> encoder, TimeLimit limit, TaskSession task) {
    long required = task.id();
    return awaitSession(limit)
        .thenCompose(
            open -> {
              if (required != 0 && open.id() != required) {
                return CompletableFuture.failedFuture(
                    new SessionException(SessionException.Reason.EXPIRED, false));
              }
              task.use(open.id());
              return limit.on(open.propose(encoder.apply(open.id())));
            })
        .exceptionallyCompose(
            failure -> {
              boolean canRepeat =
                  required == 0
                      && limit.hasTimeLeft()
                      && !isClosed()
                      && isUnappliedAndExpired(failure);
              if (!canRepeat) {
                return fail(failure, limit);
              }
              task.reset();
              return CompletableFuture.runAsync(() -> {}, clock::retry)
                  .thenCompose(done -> propose(encoder, limit, task));
            });
  }

  private CompletableFuture<RaftSession<Bytes>> awaitSession(TimeLimit limit) {
    CompletableFuture<RaftSession<Bytes>> opening = session();
    if (opening.isDone()) {
      return opening;
    }
    if (waitingCalls.incrementAndGet() > WAITING_CALLS_MAX) {
      waitingCalls.decrementAndGet();
      return CompletableFuture.failedFuture(
          new SessionException(SessionException.Reason.TOO_MANY_PENDING, false));
    }
    return limit.on(opening.copy()).whenComplete((open, failure) -> waitingCalls.decrementAndGet());
  }

  private static boolean isUnappliedAndExpired(Throwable failure) {
    return TimeLimit.unwrap(failure) instanceof SessionException ended
        && ended.reason() == SessionException.Reason.EXPIRED
        && !ended.mayBeApplied();
  }

  /** Runs a query. Repeats it until the time limit if it fails because of an election. */
  <V> CompletableFuture<V> query(ReadMode mode, Supplier<V> query, TimeLimit limit) {
    return limit
        .on(node.query(mode, query))
        .exceptionallyCompose(
            failure ->
                limit.allowsRetryAfter(failure) && !isClosed()
                    ? CompletableFuture.runAsync(() -> {}, clock::retry)
                        .thenCompose(done -> query(mode, query, limit))
                    : fail(failure, limit));
  }

  private <V> CompletableFuture<V> fail(Throwable failure, TimeLimit limit) {
    return CompletableFuture.failedFuture(limit.explain(failure, node.status()));
  }

  private synchronized void openSession() {
    if (!isClosed) {
      session = RaftSession.open(node, limits).thenCompose(this::prepare);
    }
  }

  private CompletableFuture<RaftSession<Bytes>> prepare(RaftSession<Bytes> opened) {
    if (isClosed()) {
      return opened
          .close()
          .thenCompose(done -> CompletableFuture.failedFuture(new IllegalStateException("closed")));
    }
    var unused = opened.ended().whenComplete((done, failure) -> reopenIfExpired(failure));
    return declare(opened, node.status())
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                opened.abandon();
              }
              if (hasReason(failure, SessionException.Reason.NOT_A_MEMBER)) {
                clock.retry(this::openSession); // which waits until the node is added again
              }
            })
        .thenApply(done -> opened);
  }

  private synchronized boolean isClosed() {
    return isClosed;
  }

  private static boolean hasReason(@Nullable Throwable failure, SessionException.Reason reason) {
    return failure != null
        && TimeLimit.unwrap(failure) instanceof SessionException ended
        && ended.reason() == reason;
  }

  private void reopenIfExpired(@Nullable Throwable failure) {
    if (hasReason(failure, SessionException.Reason.EXPIRED)) {
      log.warn(
          "{}: the session of the replicated objects has expired, so its locks and jobs were"
              + " released; opening a new session",
          node.status().self());
      openSession();
    }
  }

  private CompletableFuture<Bytes> declare(RaftSession<Bytes> to, NodeStatus status) {
    return to.propose(
            machine.encodeDeclaration(
                to.id(), status.self().value(), status.isLeader(), members(status)))
        .whenComplete((done, failure) -> closePreviousSessions(to.id()));
  }

  /** Closes the sessions of earlier processes of this node, which have crashed. */
  private void closePreviousSessions(long current) {
    String self = node.status().self().value();
    machine
        .sessions()
        .headMap(current)
        .forEach(
            (session, owner) -> {
              if (owner.equals(self)) {
                close(session, "the previous process of this node");
              }
            });
  }

  /**
   * If this node is the leader, reports a new membership, because only its members must support new commands. Also closes
   * the sessions of removed members.
   */
  private void onStatus(NodeStatus status) {
    sessionListeners.forEach(Runnable::run);
    if (!status.isLeader()) {
      return;
    }
    SortedSet<String> members = members(status);
    if (!members.equals(machine.members())) {
      var unused = session().thenCompose(open -> declare(open, status));
    }
    machine
        .sessions()
        .forEach(
            (session, owner) -> {
              if (!members.contains(owner)) {
                close(session, owner + ", which was removed");
              }
            });
  }

  /** Closes a session without waiting for its commands, as if its process had crashed. */
  private void close(long session, String owner) {
    if (!closing.add(session)) {
      return;
    }
    log.info("{}: closing the session of {}", node.status().self(), owner);
    proposeClosing(session);
  }

  /** Repeats the command until it is committed: the session of this process would never expire. */
  private void proposeClosing(long session) {
    var unused =
        node.propose(SessionStateMachine.closing(session))
            .whenComplete(
                (outcome, failure) -> {
                  if (failure == null && maySucceedLater(outcome) && !isClosed()) {
                    clock.retry(() -> proposeClosing(session));
                  } else {
                    closing.remove(session);
                  }
                });
  }

  private static boolean maySucceedLater(Outcome<?> outcome) {
    return outcome instanceof Outcome.Unknown
        || (outcome instanceof Outcome.Rejected<?> rejected
            && rejected.reason() != RejectReason.NOT_A_MEMBER);
  }

  /** Ends a session of this process, as if the process had crashed. If it is the current one, a new one is opened. */
  void endSession(long id) {
    close(id, "this node, because the result of a call was lost");
  }

  private static SortedSet<String> members(NodeStatus status) {
    SortedSet<String> members = new TreeSet<>();
    for (NodeId member : status.membership().members()) {
      members.add(member.value());
    }
    return members;
  }

  /** Closes the session after all pending commands, which releases its locks. */
  CompletableFuture<Void> close() {
    return end().thenCompose(RaftSession::close);
  }

  /** Fails all pending and future calls. The session remains in the group until it expires. */
  void abandon() {
    var unused = end().thenAccept(RaftSession::abandon);
  }

  /** Opens no further session, and returns the last one. Calls that wait for a session fail. */
  private CompletableFuture<RaftSession<Bytes>> end() {
    node.removeListener(listener);
    CompletableFuture<RaftSession<Bytes>> last;
    synchronized (this) {
      isClosed = true;
      last = session;
    }
    sessionListeners.forEach(Runnable::run); // Before the group can give the locks to others.
    last.completeExceptionally(new SessionException(SessionException.Reason.CLOSED, false));
    return last;
  }
}
