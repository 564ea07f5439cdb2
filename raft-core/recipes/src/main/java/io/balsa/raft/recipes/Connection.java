package io.balsa.raft.recipes;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The way from the objects of this process to their group. If its session expires, a new one is opened. Thread-safe. */
abstract class Connection {
  private static final Logger log = LoggerFactory.getLogger(Connection.class);

  /** The maximum number of commands that wait for a session. An open session has a limit of its own. */
  private static final int WAITING_CALLS_MAX = 10_000;

  private static final int CALLBACK_THREADS_MAX = 1024;

  private final String name;
  private final RaftRuntime runtime;
  private final CompletableFuture<?> stopped;
  private final ObjectsClock clock;
  private final RaftRuntime.Lane listenerLane;
  private final RaftRuntime.Pool callbacks;
  private final AtomicInteger waitingCalls = new AtomicInteger();

  /** The sessions of other processes for which a command that closes them is in flight. */
  private final Set<Long> closing = ConcurrentHashMap.newKeySet();

  // The following fields are guarded by the monitor of this object.
  private CompletableFuture<RaftSession<Bytes>> session = new CompletableFuture<>();
  private boolean isClosed;

  /** @param stopped completes when the node stops; never for a client, which closes its objects */
  Connection(String name, RaftRuntime runtime, CompletableFuture<?> stopped) {
    this.name = name;
    this.runtime = runtime;
    this.stopped = stopped;
    this.clock = new ObjectsClock(runtime, stopped);
    this.listenerLane = runtime.lane("balsa-object-listener");
    this.callbacks = runtime.pool("balsa-lock", CALLBACK_THREADS_MAX);
  }

  abstract CompletableFuture<RaftSession<Bytes>> newSession();

  /** Tells the group who owns the session, before the session is used. */
  abstract CompletableFuture<?> declare(RaftSession<Bytes> opened);

  abstract CompletableFuture<Outcome<SessionResult<Bytes>>> proposeOnce(Bytes command);

  /** Sends a query of {@link ObjectQueries}. */
  abstract CompletableFuture<Bytes> ask(ReadMode mode, Bytes query, TimeLimit limit);

  /** Describes why a call may have timed out. */
  abstract String situation();

  /** Returns whether this process is a member. */
  abstract boolean hasReplica();

  /** Returns the cheapest mode whose queries see all changes that this process was told about. */
  ReadMode observingMode() {
    return hasReplica() ? ReadMode.LOCAL : ReadMode.LINEARIZABLE;
  }

  void open() {
    openSession();
  }

  String name() {
    return name;
  }

  RaftRuntime runtime() {
    return runtime;
  }

  CompletableFuture<?> stopped() {
    return stopped;
  }

  /** Returns the pool on which the application learns about its locks. */
  RaftRuntime.Pool callbacks() {
    return callbacks;
  }

  ObjectsClock clock() {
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
  <V> CompletableFuture<V> read(Supplier<CompletableFuture<V>> query, TimeLimit limit) {
    return limit
        .on(query.get())
        .exceptionallyCompose(
            failure ->
                limit.allowsRetryAfter(failure) && !isClosed()
                    ? CompletableFuture.runAsync(() -> {}, clock::retry)
                        .thenCompose(done -> read(query, limit))
                    : fail(failure, limit));
  }

  private <V> CompletableFuture<V> fail(Throwable failure, TimeLimit limit) {
    return CompletableFuture.failedFuture(limit.explain(failure, situation()));
  }

  private synchronized void openSession() {
    if (!isClosed) {
      session = newSession().thenCompose(this::prepare);
    }
  }

  private CompletableFuture<RaftSession<Bytes>> prepare(RaftSession<Bytes> opened) {
    if (isClosed()) {
      return opened
          .close()
          .thenCompose(done -> CompletableFuture.failedFuture(new IllegalStateException("closed")));
    }
    var unused = opened.ended().whenComplete((done, failure) -> reopenIfExpired(failure));
    return declare(opened)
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

  boolean isOpen() {
    return !isClosed() && !stopped.isDone();
  }

  private synchronized boolean isClosed() {
    return isClosed;
  }

  static boolean hasReason(@Nullable Throwable failure, SessionException.Reason reason) {
    return failure != null
        && TimeLimit.unwrap(failure) instanceof SessionException ended
        && ended.reason() == reason;
  }

  private void reopenIfExpired(@Nullable Throwable failure) {
    if (hasReason(failure, SessionException.Reason.EXPIRED)) {
      log.warn(
          "{}: the session of the replicated objects has expired, so its jobs were"
              + " released; opening a new session",
          name);
      openSession();
    }
  }

  /** Closes a session without waiting for its commands, as if its process had crashed. */
  void close(long session, String owner) {
    if (!closing.add(session)) {
      return;
    }
    log.info("{}: closing the session of {}", name, owner);
    proposeClosing(session);
  }

  /** Repeats the command until it is committed: the session of this process would never expire. */
  private void proposeClosing(long session) {
    var unused =
        proposeOnce(SessionStateMachine.closing(session))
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
    close(id, "this process, because the result of a call was lost");
  }

  /** Closes the session after all pending commands. */
  CompletableFuture<Void> close() {
    return end().thenCompose(RaftSession::close);
  }

  /** Fails all pending and future calls. The session remains in the group until it expires. */
  void abandon() {
    var unused = end().thenAccept(RaftSession::abandon);
  }

  /** Opens no further session, and returns the last one. Calls that wait for a session fail. */
  private CompletableFuture<RaftSession<Bytes>> end() {
    CompletableFuture<RaftSession<Bytes>> last;
    synchronized (this) {
      isClosed = true;
      last = session;
    }
    last.completeExceptionally(new SessionException(SessionException.Reason.CLOSED, false));
    return last;
  }
}
