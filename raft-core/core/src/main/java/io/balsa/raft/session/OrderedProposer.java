package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.retry.Backoff;
import io.balsa.raft.session.SessionException.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's side of the session protocol. Its commands take effect at most once, and in the order of their calls. It opens a
 * session when a command needs one, and another one after that has ended. Applications use it through {@link RaftSession} or
 * {@code RaftGroup}, which have the contracts. Thread-safe; no method blocks.
 *
 * @param <R> the result of a command
 */
@Internal
public final class OrderedProposer<R> {
  /*
   * Within a session, the session table enforces the order; see CommandWindow. The next session begins only when no command of
   * the last one can take effect any more: the group has reported its end, or has decided on all its commands.
   *
   * An attempt that has timed out may still be in the log. If retries arrived faster than the group commits them, every
   * further attempt would time out, too. After an unknown outcome, the client therefore probes: it sends only keep-alives until
   * the group responds.
   *
   * One thread at a time sends, so that the requests leave in order. A caller sends its command itself if nothing is in flight.
   * Otherwise, the timer's thread sends all commands that have gathered by then in one request.
   */
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(10), Duration.ofMillis(320));

  private static final Logger log = LoggerFactory.getLogger(OrderedProposer.class);
  private static final int REQUESTS_IN_FLIGHT_MAX = 8;
  private static final long FULL_TABLE_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  /** The minimum interval between two checks for timeouts. One timer serves all deadlines, and each check visits all commands. */
  private static final long TIMEOUT_CHECK_NANOS_MIN = Duration.ofMillis(20).toNanos();

  private static final long TIMEOUT_CHECK_NANOS_MAX = Duration.ofMinutes(1).toNanos();

  /** Sends commands to a group, and returns their outcomes. Thread-safe. */
  public interface Channel<R> {
    /** Makes one attempt, and eventually returns the outcome of each command. If the future fails, the proposer stops. */
    CompletableFuture<List<Outcome<SessionResult<R>>>> send(List<Bytes> commands);

    /** Adds what the channel knows about the cause of a timeout. */
    default Throwable explain(SessionException timeout) {
      return timeout;
    }

    /** Runs tasks that complete the callers' futures, and so run their continuations, in order and after the earlier ones. */
    default void complete(List<Runnable> completions) {
      completions.forEach(Runnable::run);
    }

    /** Returns the executor for a new listener of the session's events. By default, listeners run on the timer's thread. */
    default Executor newListenerExecutor() {
      return Runnable::run;
    }

    /** Creates a future for a caller of a {@link RaftSession}. */
    default <T> CompletableFuture<T> newFuture() {
      return new CompletableFuture<>();
    }
  }

  /** Handles the outcomes of a request, under the monitor. */
  private interface Handler<R> {
    void handle(List<Outcome<SessionResult<R>>> outcomes, DeferredActions effects);
  }

  private final Channel<R> channel;
  private final SessionLimits limits;
  private final RaftSession.Timer timer;

  /** Whether this object has exactly one session, for a {@link RaftSession}. */
  private final boolean isSingle;

  private final CompletableFuture<Long> firstSession = new CompletableFuture<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  // The following fields are guarded by the monitor of this object.
  private final List<Consumer<SessionEvent>> listeners = new ArrayList<>();

  /** The pauses since the last success. */
  private int retries;

  /** Differs between sessions and between pauses, so that its hash serves as a random number. */
  private long jitterSeed;

  private CommandWindow<R> window = new CommandWindow<>();
  private @Nullable OpenSession session;

  /** The number of requests whose results haven't been delivered yet, without keep-alives. */
  private int requestsInFlight;

  /** Whether a call of {@link #sendNext} is scheduled or running. */
  private boolean hasSender;

  private boolean isPausing;
  private boolean isClosing;
  private boolean isTableFull;
  private long timeoutCheckAt = Proposal.NO_DEADLINE;
  private @Nullable Throwable stopCause;

  /** @param limits the limits to ask for; a {@link SessionGateway} replaces them */
  public OrderedProposer(Channel<R> channel, SessionLimits limits, RaftSession.Timer timer) {
    this(channel, limits, timer, false);
  }

  private OrderedProposer(
      Channel<R> channel, SessionLimits limits, RaftSession.Timer timer, boolean isSingle) {
    this.channel = channel;
    this.limits = limits;
    this.timer = timer;
    this.isSingle = isSingle;
    this.jitterSeed = timer.nanoTime();
  }

  /** Opens a session that is never replaced. Retries until the future is completed or cancelled. */
  public static <R> CompletableFuture<RaftSession<R>> openSession(
      Channel<R> channel, SessionLimits limits, RaftSession.Timer timer) {
    OrderedProposer<R> proposer = new OrderedProposer<>(channel, limits, timer, true);
    proposer.change(proposer::sendSoon);
    return RaftSession.whenOpen(proposer, proposer.firstSession);
  }

  <T> CompletableFuture<T> newFuture() {
    return channel.newFuture();
  }

  CompletableFuture<Void> stopped() {
    return stopped;
  }

  /** Proposes a command, and completes the future; see {@link RaftSession#propose(Bytes, Function)}. */
  public <T> void propose(
      Bytes command, Duration timeout, Function<R, T> decoder, CompletableFuture<T> future) {
    long nanos = TimeUnit.NANOSECONDS.convert(timeout);
    long deadline = nanos > Long.MAX_VALUE / 2 ? Proposal.NO_DEADLINE : timer.nanoTime() + nanos;
    Proposal<R, T> proposal = new Proposal<>(command, deadline, decoder, future);
    change(effects -> add(proposal, effects));
    var _ =
        future.whenComplete((result, failure) -> {
          if (proposal.hasCaller) {
            change(effects -> window.withdraw(proposal));
          }
        });
  }

  private void add(Proposal<R, ?> proposal, DeferredActions effects) {
    if (stopCause != null || isClosing || !window.hasRoomFor(proposal)) {
      Throwable refusal = refusal();
      window.withdraw(proposal);
      effects.add(() -> proposal.fail(refusal)); // The caller sees it at once, and can slow down.
    } else {
      window.add(proposal);
      checkTimeoutsAt(proposal.deadline);
      sendSoon(effects);
    }
  }

  private Throwable refusal() {
    if (stopCause == null) {
      return new SessionException(isClosing ? Reason.CLOSED : Reason.TOO_MANY_PENDING, false);
    }
    return stopCause instanceof SessionException ended
        ? new SessionException(ended.reason(), false)
        : stopCause;
  }

  /** Adds a listener for the suspension, resumption and end of sessions that may own something in the state, such as a lock. */
  public synchronized void onEvent(Consumer<SessionEvent> listener) {
    Executor executor = channel.newListenerExecutor();
    listeners.add(event -> executor.execute(() -> listener.accept(event)));
  }

  /** Fails all pending commands, and closes the session. The future completes when the group has done so. */
  public CompletableFuture<Void> close() {
    change(effects -> {
      isClosing = true;
      window.withCallers().forEach(proposal -> fail(proposal, Reason.CLOSED, effects));
      sendSoon(effects);
    });
    return stopped.copy();
  }

  void closeAfterCommands() {
    change(effects -> {
      isClosing = true;
      sendSoon(effects);
    });
  }

  /** Fails all pending and later commands, without notifying the group. */
  void stop(Throwable cause) {
    change(effects -> stop(cause, effects));
  }

  private void stop(Throwable cause, DeferredActions effects) {
    if (stopCause == null) {
      stopCause = cause;
      session = null;
      effects.complete(() -> firstSession.completeExceptionally(cause));
      effects.complete(() -> stopped.completeExceptionally(cause));
      window.withCallers().forEach(proposal -> failAfterStop(proposal, cause, effects));
    }
  }

  private void change(Consumer<DeferredActions> body) {
    DeferredActions effects = new DeferredActions();
    synchronized (this) {
      body.accept(effects);
    }
    effects.run(channel);
  }

  // ---- Sending

  private void sendSoon(DeferredActions effects) {
    if (!hasSender && requestsInFlight == 0) {
      hasSender = true;
      sendNext(effects);
    } else {
      sendLater();
    }
  }

  private void sendLater() {
    if (!hasSender
        && !isPausing
        && stopCause == null
        && requestsInFlight < REQUESTS_IN_FLIGHT_MAX
        && hasWork()) {
      hasSender = true;
      timer.after(0, () -> change(this::sendNext));
    }
  }

  /**
   * Returns whether there may be anything to send. The check saves the timer's thread a wake-up when all commands are in flight
   * or decided.
   */
  private boolean hasWork() {
    return window.hasUnsent()
        || isClosing
        || session == null
        || session.isProbing
        || session.hasLostResult
        || session.hasEnded;
  }

  private void sendNext(DeferredActions effects) {
    if (session != null && session.hasEnded && requestsInFlight == 0) {
      onSessionEnded(session, effects);
    }
    hasSender =
        stopCause == null
            && !isPausing
            && (session == null ? maybeOpen(effects) : maybeSendIn(session, effects));
    if (hasSender) {
      effects.add(this::onSent);
    }
  }

  private synchronized void onSent() {
    hasSender = false;
    sendLater();
  }

  private boolean maybeOpen(DeferredActions effects) {
    if (requestsInFlight > 0) {
      return false;
    }
    if (isClosing && window.isEmpty()) {
      onClosed(effects);
    }
    if (!isSingle && window.isEmpty()) {
      return false;
    }
    var open = new SessionCommand.Open(limits, timer.secret() << 1 | 1);
    long sentAt = timer.nanoTime();
    send(
        List.of(open),
        (outcomes, then) -> onOpenOutcome(open, sentAt, outcomes.get(0), then),
        effects);
    return true;
  }

  private boolean maybeSendIn(OpenSession open, DeferredActions effects) {
    if (open.hasEnded || !isNeeded(open)) {
      return false;
    }
    boolean mustClose =
        open.hasLostResult ? !window.hasNumberedCallers() : isClosing && !window.hasCallers();
    if (mustClose && requestsInFlight == 0) {
      send(
          List.of(closing(open)),
          (outcomes, then) -> onCloseOutcome(open, outcomes.get(0), then),
          effects);
      return true;
    }
    if (open.isProbing && open.keepAlivesInFlight == 0) {
      sendKeepAlive(open, effects);
      return true;
    }
    return !mustClose && !open.isProbing && maybeSendCommands(open, effects);
  }

  /**
   * Returns whether the session is worth further requests. If only withdrawals of abandoned commands remain, and the group hasn't
   * responded for a TTL, they wait for the next command, because the group may have been deleted.
   */
  private boolean isNeeded(OpenSession open) {
    return open.isKept
        || isClosing
        || window.hasCallers()
        || (!window.isEmpty() && !open.mayHaveExpired(timer.nanoTime()));
  }

  private SessionCommand closing(OpenSession open) {
    return new SessionCommand.Close(open.header(window.acknowledged()));
  }

  private boolean maybeSendCommands(OpenSession open, DeferredActions effects) {
    List<Proposal<R, ?>> batch =
        window.takeBatch(open.hasLostResult ? 0 : open.limits.commandsMax());
    if (batch.isEmpty()) {
      return false;
    }
    SessionCommand.Header header = open.header(window.acknowledged());
    List<SessionCommand> commands = new ArrayList<>(batch.size());
    for (Proposal<R, ?> proposal : batch) {
      commands.add(
          proposal.hasCaller
              ? new SessionCommand.Numbered(header, proposal.number, proposal.command)
              : new SessionCommand.Withdraw(header, proposal.number));
    }
    long sentAt = timer.nanoTime();
    send(
        commands,
        (outcomes, then) -> {
          for (int i = 0; i < batch.size(); i++) {
            onCommandOutcome(open, batch.get(i), outcomes.get(i), then);
            onOutcome(open, commands.get(i), sentAt, outcomes.get(i), then);
          }
          open.takeEvent(timer.nanoTime()).ifPresent(this::announce);
        },
        effects);
    return true;
  }

  private void sendKeepAlive(OpenSession open, DeferredActions effects) {
    var keepAlive = new SessionCommand.KeepAlive(open.header(window.acknowledged()));
    long sentAt = timer.nanoTime();
    open.keepAlivesInFlight++;
    Handler<R> handler =
        (outcomes, then) -> {
          if (open == session) {
            open.keepAlivesInFlight--;
            open.isProbing = !(outcomes.get(0) instanceof Outcome.Committed);
            onOutcome(open, keepAlive, sentAt, outcomes.get(0), then);
            open.takeEvent(timer.nanoTime()).ifPresent(this::announce);
            sendLater();
          }
        };
    effects.add(() -> transmit(List.of(keepAlive), handler));
  }

  private void send(List<SessionCommand> commands, Handler<R> handler, DeferredActions effects) {
    requestsInFlight++;
    effects.add(() ->
        transmit(
            commands,
            (outcomes, then) -> {
              handler.handle(outcomes, then);
              then.complete(this::onDelivered);
            }));
  }

  private synchronized void onDelivered() {
    requestsInFlight--;
    sendLater();
  }

  private void transmit(List<SessionCommand> commands, Handler<R> handler) {
    var _ =
        CompletableFuture.completedFuture(commands)
            .thenCompose(all -> channel.send(all.stream().map(SessionCommand::encode).toList()))
            .whenComplete((outcomes, failure) ->
                change(effects -> {
                  if (failure != null) {
                    stop(Objects.requireNonNullElse(failure.getCause(), failure), effects);
                  } else if (stopCause == null) {
                    handler.handle(outcomes, effects);
                  }
                }));
  }

  private long nextBackoffNanos() {
    long product = ++jitterSeed * 0x9E3779B97F4A7C15L;
    return BACKOFF.jitteredPause(retries++, product ^ (product >>> 29)).toNanos();
  }

  private void pause(long nanosMin) {
    if (!isPausing) {
      isPausing = true;
      long nanosMax = session == null ? limits.ttlNanos() / 8 : session.tickNanos();
      timer.after(
          Math.min(Math.max(nanosMin, nextBackoffNanos()), nanosMax),
          () ->
              change(effects -> {
                isPausing = false;
                sendSoon(effects);
              }));
    }
  }

  // ---- Outcomes

  private static <R> @Nullable SessionResult<R> resultOf(Outcome<SessionResult<R>> outcome) {
    return outcome instanceof Outcome.Committed<SessionResult<R>> committed
        ? committed.result()
        : null;
  }

  private static boolean isRejected(Outcome<?> outcome, RejectReason reason) {
    return outcome instanceof Outcome.Rejected<?> rejected && rejected.reason() == reason;
  }

  /**
   * Handles the outcome of an attempt to open a session. An unknown outcome is retried: at worst, the attempt has opened an
   * unused session, which expires.
   */
  private void onOpenOutcome(
      SessionCommand.Open request,
      long sentAt,
      Outcome<SessionResult<R>> outcome,
      DeferredActions effects) {
    SessionResult<R> result = resultOf(outcome);
    if (result instanceof SessionResult.Opened<R> opened) {
      OpenSession open = new OpenSession(opened, request.nonce(), sentAt);
      open.isKept = isSingle;
      session = open;
      isTableFull = false;
      retries = 0;
      scheduleTick(open);
      effects.complete(() -> firstSession.complete(open.id));
    } else if (result instanceof SessionResult.TooManyPending) {
      if (!isTableFull) {
        log.warn(
            "can't open a session, because the group already has {}; waiting until one ends."
                + " Close unused sessions and clients; those of crashed processes expire",
            limits.sessionsMax());
      }
      isTableFull = true;
      pause(FULL_TABLE_PAUSE_NANOS);
    } else if (result != null) {
      stop(new SessionException(Reason.SESSIONS_UNSUPPORTED, false), effects);
    } else if (isRejected(outcome, RejectReason.TOO_LARGE)) {
      stop(new SessionException(Reason.TOO_LARGE, false), effects);
    } else {
      if (outcome instanceof Outcome.Refused<?> refused) { // The host doesn't permit this client.
        window.withCallers().forEach(proposal -> refuse(proposal, refused.reason(), effects));
      }
      pause(0);
    }
  }

  private void onCloseOutcome(
      OpenSession open, Outcome<SessionResult<R>> outcome, DeferredActions effects) {
    if (outcome instanceof Outcome.Committed) {
      open.hasEnded = true;
    } else if (isRejected(outcome, RejectReason.NOT_A_MEMBER)) { // The session will expire.
      stop(new SessionException(Reason.NOT_A_MEMBER, false), effects);
    } else {
      pause(0);
    }
  }

  /** Handles what the outcome of a command, withdrawal or keep-alive means for the whole session. */
  private void onOutcome(
      OpenSession open,
      SessionCommand sent,
      long sentAt,
      Outcome<SessionResult<R>> outcome,
      DeferredActions effects) {
    SessionResult<R> result = resultOf(outcome);
    if (result instanceof SessionResult.Expired) {
      open.hasEnded = true;
    } else if (result instanceof SessionResult.InvalidCommand) {
      stop(new SessionException(Reason.SESSIONS_UNSUPPORTED, true), effects);
    } else if (result != null) {
      open.onRenewed(sentAt);
    } else if (outcome instanceof Outcome.Refused<?> refused) {
      // A node that refuses even a keep-alive or a withdrawal would refuse all commands.
      if (!(sent instanceof SessionCommand.Numbered)) {
        window.withCallers().forEach(proposal -> refuse(proposal, refused.reason(), effects));
        pause(0);
      }
    } else {
      if (isRejected(outcome, RejectReason.NOT_A_MEMBER)) { // The node can become a member again.
        window.withCallers().stream()
            .filter(proposal -> !proposal.isInFlight)
            .forEach(proposal -> fail(proposal, Reason.NOT_A_MEMBER, effects));
      }
      open.isProbing |= outcome instanceof Outcome.Unknown;
      pause(0);
    }
  }

  private void onCommandOutcome(
      OpenSession open,
      Proposal<R, ?> proposal,
      Outcome<SessionResult<R>> outcome,
      DeferredActions effects) {
    SessionResult<R> result = resultOf(outcome);
    if (result instanceof SessionResult.Applied<R> applied) {
      open.isKept |= applied.usesSession();
      if (proposal.hasCaller) {
        effects.complete(() -> deliver(open, proposal, applied));
      } else if (applied.usesSession()) {
        onResultLost(open);
      }
    } else if (result instanceof SessionResult.Refused<R> refused) {
      // The state machine's refusal is committed, so no attempt of this command has taken effect.
      // An Outcome.Refused, which comes from a single node, wouldn't prove that.
      fail(proposal, () -> new SessionException(refused.reason(), false), effects);
    } else if (result instanceof SessionResult.ResultEvicted
        || result instanceof SessionResult.Skipped) {
      fail(proposal, Reason.RESULT_EVICTED, effects);
      if (result instanceof SessionResult.ResultEvicted<R> evicted && evicted.usesSession()) {
        onResultLost(open);
      }
    } else {
      window.onUndecided(proposal, outcome instanceof Outcome.Unknown);
      if (outcome instanceof Outcome.Refused<?> refused) {
        refuse(proposal, refused.reason(), effects);
      } else if (isRejected(outcome, RejectReason.TOO_LARGE)) {
        fail(proposal, Reason.TOO_LARGE, effects);
      }
      return;
    }
    window.onDecided(proposal);
    retries = 0;
  }

  /**
   * Passes a result to its caller. Fails the command instead if it has used a session that is being closed because of a lost
   * result: the caller must not rely on a lock, for example, that is about to be released. Called without the monitor.
   */
  private void deliver(
      OpenSession open, Proposal<R, ?> proposal, SessionResult.Applied<R> applied) {
    if (!applied.usesSession()) {
      proposal.deliver(applied.result(), () -> {});
    } else if (open.hasLostResult) {
      proposal.fail(new SessionException(Reason.EXPIRED, true));
    } else {
      proposal.deliver(applied.result(), () -> onResultLost(open));
    }
  }

  private synchronized void onResultLost(OpenSession open) {
    if (!open.hasLostResult && !isClosing) {
      log.warn(
          "ending session {}, because the result of a command that uses it hasn't reached its caller."
              + " The group releases what the session owns",
          open.id);
    }
    open.isKept = true;
    open.hasLostResult = true;
    if (!isClosing) {
      open.takeEvent(timer.nanoTime()).ifPresent(this::announce);
    }
  }

  private void fail(Proposal<R, ?> proposal, Reason reason, DeferredActions effects) {
    boolean mayBeApplied = proposal.mayBeApplied();
    fail(
        proposal,
        () -> {
          SessionException failure = new SessionException(reason, mayBeApplied);
          return reason == Reason.TIMED_OUT ? channel.explain(failure) : failure;
        },
        effects);
  }

  private void fail(Proposal<R, ?> proposal, Supplier<Throwable> failure, DeferredActions effects) {
    if (proposal.hasCaller) {
      window.withdraw(proposal);
      effects.complete(() -> proposal.fail(failure.get()));
    }
  }

  private void refuse(Proposal<R, ?> proposal, String reason, DeferredActions effects) {
    boolean mayBeApplied = proposal.mayBeApplied();
    fail(proposal, () -> new SessionException(reason, mayBeApplied), effects);
  }

  private void failAfterStop(Proposal<R, ?> proposal, Throwable cause, DeferredActions effects) {
    if (cause instanceof SessionException ended) {
      fail(proposal, ended.reason(), effects);
    } else {
      fail(proposal, () -> cause, effects);
    }
  }

  // ---- Time, and the end of a session

  private void checkTimeoutsAt(long deadline) {
    if (deadline < timeoutCheckAt) {
      long now = timer.nanoTime();
      long at = Math.min(deadline, now + TIMEOUT_CHECK_NANOS_MAX);
      timeoutCheckAt = at;
      timer.after(Math.max(0, at - now), () -> change(effects -> checkTimeouts(at, effects)));
    }
  }

  private void checkTimeouts(long scheduledFor, DeferredActions effects) {
    if (scheduledFor != timeoutCheckAt) {
      return;
    }
    long now = timer.nanoTime();
    long next = Proposal.NO_DEADLINE;
    for (Proposal<R, ?> proposal : window.withCallers()) {
      if (proposal.deadline <= now) {
        fail(proposal, Reason.TIMED_OUT, effects);
      } else {
        next = Math.min(next, proposal.deadline);
      }
    }
    timeoutCheckAt = Proposal.NO_DEADLINE;
    checkTimeoutsAt(Math.max(next, now + TIMEOUT_CHECK_NANOS_MIN));
  }

  private void scheduleTick(OpenSession open) {
    timer.after(open.tickNanos(), () -> change(effects -> onTick(open, effects)));
  }

  private void onTick(OpenSession open, DeferredActions effects) {
    if (open != session) {
      return;
    }
    long now = timer.nanoTime();
    if (open.isUnused(now) && window.isEmpty() && requestsInFlight == 0) {
      // Closes the unused session, whose keep-alives would keep the group awake forever. If this
      // one attempt fails, the session expires.
      SessionCommand close = closing(open);
      effects.add(() -> transmit(List.of(close), (outcomes, then) -> {}));
      onSessionEnded(open, effects);
      return;
    }
    open.takeEvent(now).ifPresent(this::announce);
    if (!open.hasEnded && isNeeded(open) && open.needsKeepAlive(now)) {
      sendKeepAlive(open, effects);
    }
    scheduleTick(open);
  }

  /** Called when no command is in flight. The commands that certainly weren't applied continue in the next session. */
  private void onSessionEnded(OpenSession ended, DeferredActions effects) {
    session = null;
    if (isClosing && !window.hasCallers()) {
      onClosed(effects);
      return;
    }
    if (ended.isKept) {
      announce(SessionEvent.ENDED);
    }
    if (isSingle) {
      stop(new SessionException(Reason.EXPIRED, true), effects);
    }
    window.withCallers().stream()
        .filter(Proposal::mayBeApplied)
        .forEach(proposal -> fail(proposal, Reason.EXPIRED, effects));
    window = window.successor();
  }

  private void onClosed(DeferredActions effects) {
    stopCause = new SessionException(Reason.CLOSED, false);
    effects.complete(() -> stopped.complete(null));
  }

  private void announce(SessionEvent event) {
    listeners.forEach(listener -> timer.after(0, () -> listener.accept(event)));
  }
}
