package io.balsa.raft.server.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.events.Filter;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.rpc.SessionCodec;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.session.EventSink.Published;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Sends the commands and queries of one group, and keeps their session. {@code RaftGroup} has the contracts. Thread-safe. */
public final class GroupClient {
  private static final long IDLE_NANOS = Duration.ofSeconds(30).toNanos();

  private final ClusterClient client;
  private final Route route;
  private final Queries queries;
  private final EventStream events;
  private final String name;
  private final AtomicLong started = new AtomicLong();
  private final AtomicLong finished = new AtomicLong();
  private volatile boolean keepsSession;

  /** The session of {@link #propose}, or null if the next command must open one. Guarded by this object. */
  private @Nullable CompletableFuture<RaftSession<Bytes>> session;

  GroupClient(ClusterClient client, String name, Route route, ReadRoute reads) {
    this.client = client;
    this.name = name;
    this.route = route;
    this.queries = new Queries(name, client.calls, reads);
    this.events = new EventStream(client, name, queries, reads);
  }

  public CompletableFuture<Bytes> propose(Bytes command, Duration timeout) {
    return propose(command.size(), open -> command, timeout);
  }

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
            Calls.memoryOf(name, bytes),
            timeout,
            this::commandFailure,
            call -> attemptCommand(command, call));
    var unused = result.whenComplete((value, failure) -> finished.incrementAndGet());
    return result;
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
                    } else if (Failures.unwrap(failure) instanceof SessionException ended
                        && (ended.reason() == SessionException.Reason.EXPIRED
                            || ended.reason() == SessionException.Reason.CLOSED)
                        && !ended.mayBeApplied()) {
                      call.retry();
                    } else {
                      call.result.completeExceptionally(Failures.unwrap(failure));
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

  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout) {
    return queries.query(mode, query, timeout);
  }

  /** @param onState receives the result of the query, or no bytes if there is no query */
  public Subscriber subscribe(
      Filter filter, Optional<Bytes> query, Consumer<Bytes> onState, Consumer<Published> onEvent) {
    return events.subscribe(filter, query, onState, onEvent);
  }

  void closeSubscribers() {
    events.close();
  }
}
