package io.balsa.raft.server;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine.SessionListener;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The caller's side of a group, on a server or a client. It finds the group's leader, and follows changes of leaders and places.
 * Thread-safe; no method blocks. Futures complete on threads of the library, so their continuations must not block.
 */
public final class RaftGroup {
  private static final long IDLE_NANOS = Duration.ofSeconds(30).toNanos();

  private final RaftClient client;
  private final Route route;
  private final String name;
  private final AtomicLong started = new AtomicLong();
  private final AtomicLong finished = new AtomicLong();
  private volatile boolean keepsSession;

  /** The session of {@link #propose}, or null if the next command must open one. Guarded by this object. */
  private @Nullable CompletableFuture<RaftSession<Bytes>> session;

  RaftGroup(RaftClient client, String name, Route route) {
    this.client = client;
    this.name = name;
    this.route = route;
  }

  public String name() {
    return name;
  }

  /** Returns the client, or the client within the server, to which this object belongs. */
  public RaftClient client() {
    return client;
  }

  /** Like {@link #propose(Bytes, Duration)}, with the client's timeout. */
  public CompletableFuture<Bytes> propose(Bytes command) {
    return propose(command, client.timeout());
  }

  /**
   * Proposes a command, and retries until its outcome is known. If the future completes with a result, the command has taken
   * effect exactly once. Otherwise, a {@link SessionException} tells why, and whether the command may have taken effect.
   * Concurrent commands take effect in any order.
   */
  public CompletableFuture<Bytes> propose(Bytes command, Duration timeout) {
    return propose(command.size(), open -> command, timeout);
  }

  /**
   * Like {@link #propose(Bytes, Duration)}, for a command that names its session, such as one that takes a job. From now on,
   * the session stays open while it is idle, so a {@link SessionListener} learns when this process has ended.
   *
   * @param command called for each session that tries the command, so the last one has applied it. Must not block
   */
  public CompletableFuture<Bytes> proposeInSession(
      Function<RaftSession<Bytes>, Bytes> command, Duration timeout) {
    keepsSession = true;
    return propose(0, command, timeout);
  }

  private CompletableFuture<Bytes> propose(
      int bytes, Function<RaftSession<Bytes>, Bytes> command, Duration timeout) {
    started.incrementAndGet();
    CompletableFuture<Bytes> result =
        client.calls.start(
            memoryOf(bytes), timeout, this::commandFailure, call -> attemptCommand(command, call));
    var unused = result.whenComplete((value, failure) -> finished.incrementAndGet());
    return result;
  }

  /** The locks limit their own calls, and the application's load must not stop their renewals. */
  private long memoryOf(int bytes) {
    return name.equals(ReplicatedLocks.GROUP) ? 0 : bytes + Calls.OVERHEAD_BYTES;
  }

  private Throwable commandFailure(SessionException.Reason reason, boolean mayBeApplied) {
    return route.explain(new SessionException(reason, mayBeApplied));
  }

  private void attemptCommand(Function<RaftSession<Bytes>, Bytes> command, Calls.Call<Bytes> call) {
    CompletableFuture<RaftSession<Bytes>> current = session();
    if (!current.isDone()) {
      call.retry();
    } else if (call.beginSending()) {
      var unused =
          current
              .thenCompose(open -> cancelWith(call.result, open.propose(command.apply(open))))
              .whenComplete(
                  (result, failure) -> {
                    if (failure == null) {
                      call.result.complete(result);
                    } else if (Hosts.unwrap(failure) instanceof SessionException ended
                        && (ended.reason() == SessionException.Reason.EXPIRED
                            || ended.reason() == SessionException.Reason.CLOSED)
                        && !ended.mayBeApplied()) {
                      call.retry();
                    } else {
                      call.result.completeExceptionally(Hosts.unwrap(failure));
                    }
                  });
    }
  }

  /** Stops the retries of {@code work} when its caller no longer waits. */
  private static <T> CompletableFuture<T> cancelWith(
      CompletableFuture<?> call, CompletableFuture<T> work) {
    var unused = call.whenComplete((result, failure) -> work.cancel(false));
    return work;
  }

  private synchronized CompletableFuture<RaftSession<Bytes>> session() {
    if (session != null) {
      return session;
    }
    CompletableFuture<RaftSession<Bytes>> opening = openSession(client.timeout());
    session = opening;
    var unused =
        opening.thenCompose(RaftSession::ended).whenComplete((done, end) -> forgetSession());
    var unusedToo = opening.thenAccept(open -> endIfIdle(opening, -1));
    return opening;
  }

  /** Lets an unused session expire, because its keep-alives would wake the group forever. */
  private synchronized void endIfIdle(
      CompletableFuture<RaftSession<Bytes>> open, long finishedBefore) {
    if (keepsSession) {
      return;
    }
    if (started.get() == finishedBefore) {
      var unused = open.thenAccept(RaftSession::abandon);
    } else if (open.equals(session)) {
      long finishedNow = finished.get();
      client.timer.after(IDLE_NANOS, () -> endIfIdle(open, finishedNow));
    }
  }

  private synchronized void forgetSession() {
    session = null;
  }

  /**
   * Opens a separate session, for state that ends with it. Retries until the future is cancelled. Closing the
   * client also closes the session.
   */
  public CompletableFuture<RaftSession<Bytes>> openSession() {
    return openSession(ChronoUnit.DECADES.getDuration());
  }

  private CompletableFuture<RaftSession<Bytes>> openSession(Duration timeout) {
    return client.calls.start(
        0,
        timeout,
        this::commandFailure,
        call -> {
          var unused =
              route
                  .send(new Request(Kind.SESSION_LIMITS, name, Bytes.EMPTY))
                  .thenAccept(outcome -> onLimits(outcome, call));
        });
  }

  private void onLimits(Outcome<Bytes> outcome, Calls.Call<RaftSession<Bytes>> call) {
    if (!(outcome instanceof Outcome.Committed<Bytes> answer)) {
      call.retry();
      return;
    }
    SessionLimits limits = SessionCodec.decodeLimits(answer.result());
    var unused =
        cancelWith(call.result, RaftSession.open(this::proposeOnce, limits, client.timer))
            .whenComplete(
                (opened, failure) -> {
                  if (failure != null) {
                    call.result.completeExceptionally(failure);
                    return;
                  }
                  client.own(opened);
                  if (!call.result.complete(opened)) {
                    opened.abandon();
                  }
                });
  }

  private CompletableFuture<Outcome<SessionResult<Bytes>>> proposeOnce(Bytes encoded) {
    return route
        .send(new Request(Kind.PROPOSE, name, encoded))
        .thenApply(outcome -> Response.map(outcome, SessionCodec::decode));
  }

  /** Like {@link #query(ReadMode, Bytes, Duration)}, with the client's timeout. */
  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query) {
    return query(mode, query, client.timeout());
  }

  /**
   * Sends a query to {@link io.balsa.raft.spi.StateMachine#query}, with retries. A {@link ReadMode#LOCAL} query never sees an
   * older state than an earlier command or query of this client. On a server with a replica, it needs no network.
   *
   * <p>The future fails with a {@link ReadFailedException} after the timeout or beyond a limit, and with an
   * {@link IllegalStateException} if the state machine throws an exception or the client is closed.
   */
  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout) {
    Kind kind =
        switch (mode) {
          case LINEARIZABLE -> Kind.LINEARIZABLE;
          case LEASE -> Kind.LEASE;
          case LOCAL -> Kind.LOCAL;
        };
    return query(new Request(kind, name, query), timeout);
  }

  /**
   * Waits until the result of a {@link ReadMode#LOCAL} query differs from {@code known}, and returns it. A replica holds the
   * request meanwhile, and repeats the query after each change; see {@link RaftServer.SelectiveWakeUp}. The future fails like
   * that of {@link #query(ReadMode, Bytes)}.
   *
   * @param patience after this time, five seconds at most, the future completes with {@code known}
   */
  public CompletableFuture<Bytes> awaitChange(Bytes query, Bytes known, Duration patience) {
    return query(
        new Request(Kind.LOCAL, name, 0, query, patience, known),
        client.timeout().plus(LongPolls.PATIENCE_MAX));
  }

  private CompletableFuture<Bytes> query(Request request, Duration timeout) {
    int size = request.body().size() + request.known().size();
    if (size > Request.BODY_BYTES_MAX) {
      return CompletableFuture.failedFuture(new ReadFailedException(RejectReason.TOO_LARGE));
    }
    return client.calls.start(
        memoryOf(size),
        timeout,
        (reason, sent) -> queryFailure(reason),
        call -> {
          var unused = route.send(request).thenAccept(outcome -> onAnswer(outcome, call));
        });
  }

  private static void onAnswer(Outcome<Bytes> outcome, Calls.Call<Bytes> call) {
    if (outcome instanceof Outcome.Committed<Bytes> answer) {
      call.result.complete(answer.result());
    } else if (outcome instanceof Outcome.Refused<Bytes> refused) {
      call.result.completeExceptionally(new IllegalStateException(refused.reason()));
    } else {
      call.retry();
    }
  }

  private Throwable queryFailure(SessionException.Reason reason) {
    return switch (reason) {
      case CLOSED -> new IllegalStateException("the client is closed");
      case TOO_MANY_PENDING -> new ReadFailedException(RejectReason.OVERLOADED);
      default -> route.explain(new ReadFailedException(RejectReason.TIMED_OUT));
    };
  }
}
