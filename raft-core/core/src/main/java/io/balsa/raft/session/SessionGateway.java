package io.balsa.raft.session;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the commands of remote clients on a member, so that no client can end another's session. It refuses
 * {@link SessionStateMachine#closing} and the reports of silent sessions, and replaces the limits of new sessions. Thread-safe; no
 * method blocks.
 *
 * @param <R> the result of a command
 */
@Internal
public final class SessionGateway<R> {
  private final RaftNode<SessionResult<R>> node;
  private final SessionLimits limits;
  private final Predicate<Bytes> isReserved;

  /** @param isReserved tells the commands of the state machine that only members may propose. Must not block */
  public SessionGateway(
      RaftNode<SessionResult<R>> node, SessionLimits limits, Predicate<Bytes> isReserved) {
    this.isReserved = isReserved;
    this.node = node;
    this.limits = limits;
  }

  /** Like {@link RaftNode#propose}, for the encoded commands of a client's request, in order. */
  public CompletableFuture<List<Outcome<SessionResult<R>>>> propose(List<Bytes> commands) {
    return SeparateProposals.outcomesOf(commands.stream().map(this::propose).toList());
  }

  private CompletableFuture<Outcome<SessionResult<R>>> propose(Bytes encoded) {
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
    return isForMembers(command)
        ? refuse("only members may propose this command")
        : node.propose(encoded);
  }

  private boolean isForMembers(@Nullable SessionCommand command) {
    return switch (command) {
      case SessionCommand.Numbered numbered -> isReserved.test(numbered.command());
      case SessionCommand.WithoutSession bare -> isReserved.test(bare.command());
      case SessionCommand.Withdraw _, SessionCommand.KeepAlive _, SessionCommand.Close _ -> false;
      case SessionCommand.Open _, SessionCommand.ReportSilence _ -> true;
      case null -> true;
    };
  }

  private CompletableFuture<Outcome<SessionResult<R>>> refuse(String reason) {
    return CompletableFuture.completedFuture(new Outcome.Refused<>(reason));
  }
}
