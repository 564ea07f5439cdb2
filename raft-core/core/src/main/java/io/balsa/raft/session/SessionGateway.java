package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Proposes the commands of remote {@link RaftSession}s on a member, so that no client can end another's session. It
 * replaces the client's timestamps, by which sessions expire, with those of the member's monotonic clock. It also replaces the
 * limits of new sessions, because the longest TTL counts for all, and refuses
 * {@link SessionStateMachine#closing}. Use one for all clients of a node. Thread-safe; no method blocks.
 *
 * @param <R> the result of a command
 */
public final class SessionGateway<R> {
  private final RaftNode<SessionResult<R>> node;
  private final SessionLimits limits;
  private final Predicate<Bytes> isReserved;

  /** Guarded by the monitor of this object. */
  private final EstimatedLogTime time;

  /** @param isReserved tells the commands of the state machine that only members may propose. Must not block */
  public SessionGateway(
      RaftNode<SessionResult<R>> node, SessionLimits limits, Predicate<Bytes> isReserved) {
    this.isReserved = isReserved;
    this.node = node;
    this.limits = limits;
    this.time = new EstimatedLogTime(RaftSession.timerOf(node));
  }

  /** Like {@link RaftNode#propose}, for an encoded command of a client. */
  public CompletableFuture<Outcome<SessionResult<R>>> propose(Bytes encoded) {
    long stamp = stamp();
    SessionCommand command;
    try {
      command = SessionCommand.decode(encoded).map(sent -> restamp(sent, stamp)).orElse(null);
    } catch (IllegalStateException e) {
      return CompletableFuture.completedFuture(
          new Outcome.Refused<>(String.valueOf(e.getMessage())));
    }
    if (command == null || command instanceof SessionCommand.WithoutSession) {
      return node.propose(encoded);
    }
    return node.propose(command.encode()).thenApply(outcome -> onOutcome(stamp, outcome));
  }

  private SessionCommand restamp(SessionCommand command, long stamp) {
    if ((command instanceof SessionCommand.Numbered inSession
            && isReserved.test(inSession.command()))
        || (command instanceof SessionCommand.WithoutSession bare
            && isReserved.test(bare.command()))) {
      throw new IllegalStateException("only members may propose this command");
    }
    if (command instanceof SessionCommand.Numbered numbered) {
      return new SessionCommand.Numbered(
          restamp(numbered.header(), stamp), numbered.number(), numbered.command());
    } else if (command instanceof SessionCommand.KeepAlive keepAlive) {
      return new SessionCommand.KeepAlive(restamp(keepAlive.header(), stamp));
    } else if (command instanceof SessionCommand.Close close) {
      return new SessionCommand.Close(restamp(close.header(), stamp));
    } else if (command instanceof SessionCommand.Open open) {
      return new SessionCommand.Open(limits, open.nonce(), stamp);
    }
    return command;
  }

  private static SessionCommand.Header restamp(SessionCommand.Header header, long stamp) {
    if (header.nonce() == 0) {
      throw new IllegalStateException(
          "a client can only close its own session, with RaftSession.close");
    }
    return new SessionCommand.Header(
        header.session(), header.acknowledged(), stamp, header.nonce());
  }

  private synchronized long stamp() {
    return time.now();
  }

  /**
   * Corrects the estimate if it is behind, or if the stamp was ignored. Adopting every response would lose the latency of each
   * command, so the log time would almost stand still under load.
   */
  private synchronized Outcome<SessionResult<R>> onOutcome(
      long stamp, Outcome<SessionResult<R>> outcome) {
    if (outcome instanceof Outcome.Committed<SessionResult<R>> committed) {
      long logTime = committed.result().logTime();
      if (logTime < stamp || logTime > time.now()) {
        time.update(logTime);
      }
    }
    return outcome;
  }
}
