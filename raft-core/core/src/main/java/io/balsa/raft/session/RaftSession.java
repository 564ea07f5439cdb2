package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client session of a {@link SessionStateMachine}. The session retries each command until its outcome is known, but
 * the command takes effect only once.
 *
 * <p>Thread-safe; no method blocks. Futures complete on the threads of the node or the timer. Keep continuations short,
 * or run them on an executor of your own.
 *
 * <p>Concurrent commands take effect in any order. To enforce an order, wait for a command's result before you propose
 * the next one.
 *
 * <p>At most {@link SessionLimits#commandsMax} commands are in flight at a time. Further commands wait for their turn, so
 * you can propose many commands at once.
 *
 * <p>An open session sends keep-alives until it is closed, so close it after use. If the client process crashes, the
 * session expires.
 *
 * @param <R> the result of a command
 */
public final class RaftSession<R> {
  /*
   *   propose ──► queue ──► in flight ──Applied────────────► result
   *                          │      ▲  ──Expired────────────► SessionException; the session has ended
   *                 Rejected │      │ backoff expired
   *                  Unknown ▼      │
   *                         waiting ┘
   *
   * Each attempt contains the number of the command, and the number up to which all commands have completed. The
   * session table then discards the results of the completed commands. The numbers of the pending commands span at most
   * commandsMax; a new command beyond this range stays in the queue and has no number yet. This limits the commands in
   * flight, the commands that wait for a retry, and the results in the table.
   *
   * An attempt that has timed out may still be in the log. If retries arrived faster than the group commits them, every
   * further attempt would time out, too. After a command's second unknown outcome, or if its caller gives up after the
   * first, the session therefore probes: it suspends its commands, and sends only keep-alives until the group responds.
   */
  static final int KEEP_ALIVES_PER_TTL = 8;

  private final Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer;
  private final Timer timer;
  private final long id;
  private final long nonce;
  private final SessionLimits limits;
  private final CompletableFuture<Void> ended;

  // The following fields are guarded by the monitor of this object.
  private final EstimatedLogTime time;
  private final Backoff backoff;
  private final TreeMap<Long, Pending> unsettled = new TreeMap<>();
  private final List<Pending> waiting = new ArrayList<>();
  private final CommandQueue<R> queue = new CommandQueue<>();
  private long lastNumber;
  private boolean retryScheduled;
  private boolean queueScheduled;
  private long lastResponseAt;
  private int keepAlivesInFlight;
  private boolean probing;
  private boolean closing;
  private @Nullable Throwable end;

  /** A pending command, or the pending request to close the session if {@code number} is 0. */
  private final class Pending {
    final long number;
    final Bytes command;
    final CompletableFuture<R> future;

    /** Whether a previous attempt of this command may be in the log. */
    boolean mayBeApplied;

    Pending(long number, Bytes command, CompletableFuture<R> future) {
      this.number = number;
      this.command = command;
      this.future = future;
    }

    SessionCommand attempt() {
      return number == 0
          ? new SessionCommand.Close(header())
          : new SessionCommand.Numbered(header(), number, command);
    }
  }

  /** @param ended an incomplete future, which also determines the type of all other futures of the session */
  RaftSession(
      Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer,
      SessionResult.SessionUpdated<R> opened,
      SessionCommand.Open request,
      Timer timer,
      CompletableFuture<Void> ended) {
    this.proposer = proposer;
    this.ended = ended;
    this.timer = timer;
    this.id = opened.session();
    this.nonce = request.nonce();
    this.limits = request.limits();
    this.time = new EstimatedLogTime(timer);
    this.backoff = new Backoff(id);
    time.update(opened.logTime());
    lastResponseAt = timer.nanoTime();
    timer.after(tickNanos(), () -> change(this::tick));
  }

  /** Opens a session with {@link SessionLimits#DEFAULT}. */
  public static <R> CompletableFuture<RaftSession<R>> open(RaftNode<SessionResult<R>> node) {
    return open(node, SessionLimits.DEFAULT);
  }

  /**
   * Opens a session that proposes its commands through the node. Retries until the session is open, the node stops, or
   * the caller completes or cancels the future, also while the group has {@link SessionLimits#sessionsMax} sessions.
   *
   * <p>The future fails with {@link NodeStoppedException} if the node stops, or with
   * {@link SessionException} if the node has no {@link SessionStateMachine}.
   */
  public static <R> CompletableFuture<RaftSession<R>> open(
      RaftNode<SessionResult<R>> node, SessionLimits limits) {
    CompletableFuture<RaftSession<R>> opening = open(node::propose, limits, timerOf(node));
    onStopBefore(node, opening, opening::completeExceptionally);
    var unused = opening.thenAccept(session -> onStopBefore(node, session.ended, session::endAll));
    return opening;
  }

  /**
   * Opens a session that proposes its commands through a function, which can for example try several nodes.
   *
   * @param proposer proposes an encoded command; called for each attempt. The returned future must complete eventually.
   *     If this future fails, the session ends. The session's futures have the type of the first one: those of a node
   *     can't be awaited on the node's own threads
   */
  public static <R> CompletableFuture<RaftSession<R>> open(
      Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer,
      SessionLimits limits,
      Timer timer) {
    return SessionOpener.open(proposer, limits, timer);
  }

  /** Returns a timer that may end with the node, so a session must end then, too. */
  static Timer timerOf(RaftNode<?> node) {
    return Timer.on(node.runtime(), node.runtime().lane("balsa-session"));
  }

  /** Passes the reason to the handler if the node stops before the future has completed. */
  private static void onStopBefore(
      RaftNode<?> node, CompletableFuture<?> end, Consumer<Throwable> handler) {
    var unused =
        CompletableFuture.anyOf(end, node.stopped())
            .whenComplete(
                (done, failure) -> {
                  if (!end.isDone()) {
                    handler.accept(
                        failure != null
                            ? failure
                            : new NodeStoppedException("the node was closed"));
                  }
                });
  }

  /** Returns the id of the session, which is the index of the entry that opened it. */
  public long id() {
    return id;
  }

  /**
   * Proposes a command, and retries until its outcome is known. If the future completes with a result, the command has
   * taken effect exactly once.
   *
   * <p>The future fails with {@link SessionException}, which tells whether the command may have taken effect, or with
   * {@link NodeStoppedException}, after which the outcome is unknown. If you cancel the future or
   * complete it in another way, for example with {@link CompletableFuture#orTimeout}, the session stops its retries, but
   * the command may still take effect.
   *
   * <p>Up to 64 MiB of commands can wait until earlier ones have completed. Each command counts 512 bytes more than its
   * size. Beyond this limit, the future fails with {@link SessionException.Reason#TOO_MANY_PENDING}.
   */
  public CompletableFuture<R> propose(Bytes command) {
    CompletableFuture<R> future = ended.newIncompleteFuture();
    change(effects -> propose(command, future, effects));
    return future;
  }

  private void propose(Bytes command, CompletableFuture<R> future, DeferredActions effects) {
    if (end != null || closing) {
      Throwable rejection = rejection();
      effects.add(() -> future.completeExceptionally(rejection));
    } else if (queue.isEmpty() && canStart()) {
      start(command, future, effects);
    } else if (queue.offer(command, future)) {
      // A caller that gives up, for example after a timeout, frees the memory of its command.
      effects.add(
          () -> {
            var unused =
                future.whenComplete((result, failure) -> change(then -> dequeue(future, then)));
          });
    } else {
      SessionException rejection =
          new SessionException(SessionException.Reason.TOO_MANY_PENDING, false);
      effects.add(() -> future.completeExceptionally(rejection));
    }
  }

  private boolean canStart() {
    return lastNumber - acknowledged() < limits.commandsMax();
  }

  private void start(Bytes command, CompletableFuture<R> future, DeferredActions effects) {
    Pending pending = new Pending(++lastNumber, command, future);
    unsettled.put(pending.number, pending);
    send(pending, effects);
  }

  private void startQueued(DeferredActions effects) {
    queueScheduled = false;
    while (!queue.isEmpty() && canStart()) {
      Map.Entry<CompletableFuture<R>, Bytes> next = queue.remove();
      start(next.getValue(), next.getKey(), effects);
    }
  }

  private void dequeue(CompletableFuture<R> future, DeferredActions effects) {
    if (queue.remove(future)) {
      maybeClose(effects);
    }
  }

  private Throwable rejection() {
    if (end instanceof SessionException expired) {
      return new SessionException(expired.reason(), false);
    }
    return end == null ? new SessionException(SessionException.Reason.CLOSED, false) : end;
  }

  /** Closes the session after all pending commands, and rejects new ones. Returns {@link #ended}. */
  public CompletableFuture<Void> close() {
    change(
        effects -> {
          if (!closing && end == null) {
            closing = true;
            maybeClose(effects);
          }
        });
    return ended.copy();
  }

  /** Ends the session immediately, without notifying the cluster. Pending commands fail, but may still take effect. */
  public void abandon() {
    endAll(new SessionException(SessionException.Reason.CLOSED, true));
  }

  /** Returns a future that completes when the session is closed, and fails if it ends for any other reason. */
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  // ---- Attempts

  private void change(Consumer<DeferredActions> body) {
    DeferredActions effects = new DeferredActions();
    synchronized (this) {
      body.accept(effects);
    }
    effects.run();
  }

  private long acknowledged() {
    return unsettled.isEmpty() ? lastNumber : unsettled.firstKey() - 1;
  }

  private SessionCommand.Header header() {
    return new SessionCommand.Header(id, acknowledged(), time.now(), nonce);
  }

  private void send(Pending pending, DeferredActions effects) {
    if (probing && pending.number > 0) {
      maybeSendKeepAlive(1, effects);
      retry(pending, effects);
      return;
    }
    Bytes attempt = pending.attempt().encode();
    effects.add(
        () -> {
          var unused =
              proposer
                  .apply(attempt)
                  .whenComplete(
                      (outcome, failure) ->
                          change(then -> onOutcome(pending, outcome, failure, then)));
        });
  }

  private void onOutcome(
      Pending pending,
      @Nullable Outcome<SessionResult<R>> outcome,
      @Nullable Throwable failure,
      DeferredActions effects) {
    if (failure != null) {
      endAll(failure, effects);
    } else if (outcome instanceof Outcome.Committed<SessionResult<R>> committed) {
      onResult(pending, committed.result(), effects);
    } else if (outcome instanceof Outcome.Rejected<SessionResult<R>> rejected
        && rejected.reason() == RejectReason.TOO_LARGE) {
      fail(pending, SessionException.Reason.TOO_LARGE, effects);
    } else if (outcome instanceof Outcome.Rejected<SessionResult<R>> rejected
        && rejected.reason() == RejectReason.NOT_A_MEMBER) {
      onNodeRemoved(pending, effects);
    } else if (outcome instanceof Outcome.Refused<SessionResult<R>> refused) {
      refuse(pending, refused.reason(), effects);
    } else {
      probing |= pending.mayBeApplied && outcome instanceof Outcome.Unknown;
      pending.mayBeApplied |= outcome instanceof Outcome.Unknown;
      retry(pending, effects);
    }
  }

  /** Fails a command, but not the session, because the node can become a member again. */
  private void onNodeRemoved(Pending pending, DeferredActions effects) {
    if (pending.number == 0) { // the session can't be closed, and will expire
      endAll(new SessionException(SessionException.Reason.NOT_A_MEMBER, false), effects);
    } else {
      fail(pending, SessionException.Reason.NOT_A_MEMBER, effects);
    }
  }

  private void onResult(Pending pending, SessionResult<R> result, DeferredActions effects) {
    onResponse(result, effects);
    if (result instanceof SessionResult.Applied<R> applied) {
      settle(pending, () -> pending.future.complete(applied.result()), effects);
    } else if (result instanceof SessionResult.Refused<R> refused) {
      pending.mayBeApplied = false; // Unlike one node's refusal, this holds for all attempts.

      refuse(pending, refused.reason(), effects);
    } else if (result instanceof SessionResult.TooManyPending) {
      retry(pending, effects);
    } else if (result instanceof SessionResult.Expired && pending.number > 0) {
      expire(effects);
      fail(pending, SessionException.Reason.EXPIRED, effects);
    } else if (result instanceof SessionResult.InvalidCommand) {
      endAll(new SessionException(SessionException.Reason.SESSIONS_UNSUPPORTED, true), effects);
    } else if (pending.number == 0) {
      end = new SessionException(SessionException.Reason.CLOSED, false);
      effects.add(() -> ended.complete(null));
    } else {
      pending.mayBeApplied = true;
      fail(pending, SessionException.Reason.RESULT_EVICTED, effects);
    }
  }

  private void onResponse(SessionResult<R> result, DeferredActions effects) {
    time.update(result.logTime());
    backoff.succeeded();
    lastResponseAt = timer.nanoTime();
    if (!(result instanceof SessionResult.Expired)) {
      endProbing(effects);
    }
  }

  private void endProbing(DeferredActions effects) {
    if (probing) {
      probing = false;
      sendWaiting(effects);
    }
  }

  private void retry(Pending pending, DeferredActions effects) {
    if (end != null) {
      fail(pending, SessionException.Reason.EXPIRED, effects);
      return;
    }
    waiting.add(pending);
    if (!retryScheduled) {
      retryScheduled = true;
      long delay = backoff.next();
      effects.add(() -> timer.after(delay, () -> change(this::onBackoffExpired)));
    }
  }

  private void onBackoffExpired(DeferredActions effects) {
    retryScheduled = false;
    sendWaiting(effects);
  }

  private void sendWaiting(DeferredActions effects) {
    List<Pending> due = List.copyOf(waiting);
    waiting.clear();
    for (Pending pending : due) {
      if (pending.future.isDone()) { // the caller has given up
        probing |= pending.mayBeApplied;
        settle(pending, () -> {}, effects);
      } else {
        send(pending, effects);
      }
    }
  }

  private void fail(Pending pending, SessionException.Reason reason, DeferredActions effects) {
    SessionException failure = new SessionException(reason, pending.mayBeApplied);
    settle(pending, () -> pending.future.completeExceptionally(failure), effects);
  }

  private void refuse(Pending pending, String reason, DeferredActions effects) {
    SessionException refusal = new SessionException(reason, pending.mayBeApplied);
    settle(pending, () -> pending.future.completeExceptionally(refusal), effects);
  }

  private void settle(Pending pending, Runnable completion, DeferredActions effects) {
    unsettled.remove(pending.number);
    if (!queue.isEmpty() && !queueScheduled) {
      // The timer prevents a recursion if many queued commands are refused immediately.
      queueScheduled = true;
      effects.add(() -> timer.after(0, () -> change(this::startQueued)));
    }
    effects.add(completion);
    maybeClose(effects);
  }

  private boolean isReadyToClose() {
    return closing && unsettled.isEmpty() && queue.isEmpty();
  }

  private void maybeClose(DeferredActions effects) {
    if (end == null && isReadyToClose()) {
      send(new Pending(0, Bytes.EMPTY, new CompletableFuture<>()), effects);
    }
  }

  // ---- End of the session

  /** Fails the commands that wait for a retry. Commands in flight complete with their own outcome. */
  private void expire(DeferredActions effects) {
    if (end != null) {
      return;
    }
    SessionException cause = new SessionException(SessionException.Reason.EXPIRED, true);
    end = cause;
    effects.add(() -> ended.completeExceptionally(cause));
    List<Pending> expired = new ArrayList<>(waiting);
    waiting.clear();
    expired.forEach(pending -> fail(pending, SessionException.Reason.EXPIRED, effects));
    failQueued(effects);
  }

  /** Fails the commands that were never proposed. */
  private void failQueued(DeferredActions effects) {
    Throwable rejection = rejection();
    while (!queue.isEmpty()) {
      CompletableFuture<R> future = queue.remove().getKey();
      effects.add(() -> future.completeExceptionally(rejection));
    }
  }

  private void endAll(Throwable cause) {
    change(effects -> endAll(cause, effects));
  }

  private void endAll(Throwable cause, DeferredActions effects) {
    if (end == null) {
      end = cause;
    }
    List<Pending> all = new ArrayList<>(unsettled.values());
    unsettled.clear();
    waiting.clear();
    all.forEach(pending -> effects.add(() -> pending.future.completeExceptionally(cause)));
    failQueued(effects);
    effects.add(() -> ended.completeExceptionally(cause));
  }

  // ---- Keep-alives

  private long tickNanos() {
    return limits.ttlNanos() / KEEP_ALIVES_PER_TTL;
  }

  /**
   * Sends a keep-alive at most 1.5 ticks after the last response. After more than 2 ticks, {@link LogTime} would ignore
   * the keep-alive's stamp, because it would be too far ahead.
   */
  private void tick(DeferredActions effects) {
    if (end != null) {
      return;
    }
    long silence = timer.nanoTime() - lastResponseAt;
    if (silence >= tickNanos() / 2 && !isReadyToClose()) {
      // Concurrent keep-alives bypass a member that hangs. If none has helped, they only add load.
      maybeSendKeepAlive(probing && silence > limits.ttlNanos() ? 1 : KEEP_ALIVES_PER_TTL, effects);
    }
    effects.add(() -> timer.after(tickNanos(), () -> change(this::tick)));
  }

  private void maybeSendKeepAlive(int inFlightMax, DeferredActions effects) {
    if (keepAlivesInFlight >= inFlightMax) {
      return;
    }
    keepAlivesInFlight++;
    Bytes keepAlive = new SessionCommand.KeepAlive(header()).encode();
    effects.add(
        () -> {
          var unused =
              proposer
                  .apply(keepAlive)
                  .whenComplete(
                      (outcome, failure) ->
                          change(then -> onKeepAliveOutcome(outcome, failure, then)));
        });
  }

  /** A failed keep-alive isn't retried, because the next tick sends another one. */
  private void onKeepAliveOutcome(
      @Nullable Outcome<SessionResult<R>> outcome,
      @Nullable Throwable failure,
      DeferredActions effects) {
    keepAlivesInFlight--;
    if (failure != null) {
      endAll(failure, effects);
    } else if (outcome instanceof Outcome.Committed<SessionResult<R>> committed) {
      onResponse(committed.result(), effects);
      if (committed.result() instanceof SessionResult.Expired && !isReadyToClose()) {
        expire(effects);
      }
    } else if (outcome instanceof Outcome.Refused
        || (outcome instanceof Outcome.Rejected<SessionResult<R>> rejected
            && rejected.reason() == RejectReason.NOT_A_MEMBER)) {
      endProbing(effects); // The commands will fail for the same reason.
    }
  }

  /** The clock and scheduler of a session. Thread-safe. */
  public interface Timer {
    /** Returns a timer that takes its time and secrets from a runtime, and runs its tasks on a lane of this runtime. */
    static Timer on(RaftRuntime runtime, RaftRuntime.Lane lane) {
      return new Timer() {
        @Override
        public long nanoTime() {
          return runtime.nanoTime();
        }

        @Override
        public void after(long nanos, Runnable task) {
          lane.schedule(Duration.ofNanos(nanos), task);
        }

        @Override
        public long secret() {
          return runtime.secureRandom().nextLong();
        }
      };
    }

    /** Returns monotonic nanoseconds, like {@link System#nanoTime}. */
    long nanoTime();

    /** Runs the task once after the delay, but never synchronously. */
    void after(long nanos, Runnable task);

    /** Returns the secret of a new session. By default, it is the time, which other clients can guess. */
    default long secret() {
      return nanoTime();
    }
  }
}
