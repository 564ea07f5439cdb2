package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RejectReason;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Opens a session, with retries. An attempt with an unknown outcome may open an unused session, which expires. */
final class SessionOpener<R> {
  private final Function<Bytes, CompletableFuture<Outcome<SessionResult<R>>>> proposer;
  private final SessionCommand.Open request;
  private final RaftSession.Timer timer;
  private final Backoff backoff;
  private final CompletableFuture<RaftSession<R>> opened;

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
    // The clock is a sufficient nonce, and is deterministic in the simulator.
    var request = new SessionCommand.Open(limits, timer.nanoTime() << 1 | 1);
    var attempt = proposer.apply(request.encode());
    CompletableFuture<RaftSession<R>> opened = attempt.newIncompleteFuture();
    SessionOpener<R> opener = new SessionOpener<>(proposer, request, timer, opened);
    var unused = attempt.whenComplete(opener::onOutcome);
    return opened;
  }

  private void retry() {
    if (!opened.isDone()) {
      var unused = proposer.apply(request.encode()).whenComplete(this::onOutcome);
    }
  }

  private void onOutcome(@Nullable Outcome<SessionResult<R>> outcome, @Nullable Throwable failure) {
    if (outcome instanceof Outcome.Committed<SessionResult<R>> committed
        && committed.result() instanceof SessionResult.SessionUpdated<R> result) {
      RaftSession<R> session =
          new RaftSession<>(proposer, result, request, timer, opened.newIncompleteFuture());
      if (!opened.complete(session)) {
        session.abandon();
      }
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
