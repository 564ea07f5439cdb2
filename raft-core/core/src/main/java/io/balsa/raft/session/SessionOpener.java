package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RejectReason;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens a session, with retries. An attempt with an unknown outcome may open an unused session, which expires. */
final class SessionOpener<R> {
  private static final Logger log = LoggerFactory.getLogger(SessionOpener.class);

  private final Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer;
  private final SessionCommand.Open request;
  private final RaftSession.Timer timer;
  private final Backoff backoff;
  private final CompletableFuture<RaftSession<R>> opened;

  /** Null until the table was found full. The stamps of further attempts let abandoned sessions expire. */
  private @Nullable EstimatedLogTime time;

  private SessionOpener(
      Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer,
      SessionCommand.Open request,
      RaftSession.Timer timer,
      CompletableFuture<RaftSession<R>> opened) {
    this.proposer = proposer;
    this.request = request;
    this.timer = timer;
    this.opened = opened;
    this.backoff = new Backoff(timer.nanoTime()); // a seed, because there is no session id yet
  }

  static <R> CompletableFuture<RaftSession<R>> open(
      Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer,
      SessionLimits limits,
      RaftSession.Timer timer) {
    var request = new SessionCommand.Open(limits, timer.secret() << 1 | 1);
    var attempt = proposer.apply(request.encode());
    CompletableFuture<RaftSession<R>> opened = attempt.newIncompleteFuture();
    SessionOpener<R> opener = new SessionOpener<>(proposer, request, timer, opened);
    var unused = attempt.whenComplete(opener::onOutcome);
    return opened;
  }

  private void retry() {
    if (!opened.isDone()) {
      var stamped =
          new SessionCommand.Open(request.limits(), request.nonce(), time == null ? 0 : time.now());
      var unused = proposer.apply(stamped.encode()).whenComplete(this::onOutcome);
    }
  }

  private void onFull(long logTime) {
    if (time == null) {
      log.warn(
          "can't open a session, because the group already has {}; waiting until one ends."
              + " Close unused sessions and clients; those of crashed processes expire",
          request.limits().sessionsMax());
      time = new EstimatedLogTime(timer);
    }
    time.update(logTime);
    long pauseMax = request.limits().ttlNanos() / RaftSession.KEEP_ALIVES_PER_TTL;
    timer.after(Math.min(backoff.next(), pauseMax), this::retry);
  }

  private void onOutcome(@Nullable Outcome<SessionResult<R>> outcome, @Nullable Throwable failure) {
    if (outcome instanceof Outcome.Committed<SessionResult<R>> committed
        && committed.result() instanceof SessionResult.SessionUpdated<R> result) {
      RaftSession<R> session =
          new RaftSession<>(proposer, result, request, timer, opened.newIncompleteFuture());
      if (!opened.complete(session)) {
        session.abandon();
      }
    } else if (outcome instanceof Outcome.Committed<SessionResult<R>> committed
        && committed.result() instanceof SessionResult.TooManyPending<R> full) {
      onFull(full.logTime());
    } else if (outcome instanceof Outcome.Committed) {
      opened.completeExceptionally(
          new SessionException(SessionException.Reason.SESSIONS_UNSUPPORTED, false));
    } else if (failure != null) {
      opened.completeExceptionally(failure);
    } else if (outcome instanceof Outcome.Rejected<SessionResult<R>> rejected
        && rejected.reason() == RejectReason.TOO_LARGE) {
      opened.completeExceptionally(new SessionException(SessionException.Reason.TOO_LARGE, false));
    } else {
      timer.after(backoff.next(), this::retry);
    }
  }
}
