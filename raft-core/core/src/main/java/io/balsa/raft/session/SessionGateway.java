package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Proposes the commands of remote clients on a member, so that no client can end another's session. It refuses
 * {@link SessionStateMachine#closing} and the reports of silent sessions, and replaces the limits of new sessions. It alone names a command's caller. Thread-safe; no
 * method blocks.
 *
 * @param <R> the result of a command
 */
@Internal
public final class SessionGateway<R> {
  private final RaftNode<SessionResult<R>> node;
  private final SessionLimits limits;
  private final Predicate<Bytes> isReserved;
  private final OptionalInt callersSince;

  /**
   * @param isReserved tells the commands of the state machine that only members may propose. Must not block
   * @param callersSince as the node's state machine declares it
   */
  public SessionGateway(
      RaftNode<SessionResult<R>> node,
      SessionLimits limits,
      Predicate<Bytes> isReserved,
      OptionalInt callersSince) {
    this.callersSince = callersSince;
    this.isReserved = isReserved;
    this.node = node;
    this.limits = limits;
  }

  /** Like {@link RaftNode#propose}, for the encoded commands of a client's request, in order. */
  public CompletableFuture<List<Outcome<SessionResult<R>>>> propose(
      List<Bytes> commands, Optional<String> caller) {
    Optional<String> recorded = recordsCallers() ? caller : Optional.empty();
    return SeparateProposals.outcomesOf(
        commands.stream().map(command -> propose(command, recorded)).toList());
  }

  /**
   * Asks the latest membership, which is known right after a start, unlike the committed one. If its finalization is still
   * uncommitted, the node holds the command back; see {@link SessionStateMachine#requiredVersion}.
   */
  private boolean recordsCallers() {
    return callersSince.isPresent()
        && node.status().membership().version() >= callersSince.getAsInt();
  }

  /** Runs a query of the state machine on this thread, and lets it see its caller. */
  public <T> T queryAs(Optional<String> caller, Supplier<T> query) {
    return callersSince.isPresent() && caller.isPresent()
        ? ScopedValue.where(CurrentCommand.CALLER, caller.get()).call(query::get)
        : query.get();
  }

  private CompletableFuture<Outcome<SessionResult<R>>> propose(
      Bytes encoded, Optional<String> caller) {
    SessionCommand command;
    try {
      command = SessionCommand.decode(encoded).orElse(null);
    } catch (IllegalStateException e) {
      return refuse(String.valueOf(e.getMessage()));
    }
    if (command instanceof SessionCommand.Open open) {
      return node.propose(new SessionCommand.Open(limits, open.nonce()).encode());
    } else if (command instanceof SessionCommand.InSession own && own.header().nonce() == 0) {
      return refuse("a client can only close its own session, with RaftSession.close");
    }
    if (command == null || isForMembers(command)) {
      return refuse("only members may propose this command");
    }
    boolean reachesStateMachine =
        command instanceof SessionCommand.Numbered
            || command instanceof SessionCommand.WithoutSession;
    return node.propose(
        reachesStateMachine && caller.isPresent()
            ? new SessionCommand.Identified(caller.get(), command).encode()
            : encoded);
  }

  private boolean isForMembers(SessionCommand command) {
    return switch (command) {
      case SessionCommand.Numbered numbered -> isReserved.test(numbered.command());
      case SessionCommand.WithoutSession bare -> isReserved.test(bare.command());
      case SessionCommand.Withdraw _, SessionCommand.KeepAlive _, SessionCommand.Close _ -> false;
      case SessionCommand.Open _, SessionCommand.ReportSilence _, SessionCommand.Identified _ ->
          true;
    };
  }

  private CompletableFuture<Outcome<SessionResult<R>>> refuse(String reason) {
    return CompletableFuture.completedFuture(new Outcome.Refused<>(reason));
  }
}
