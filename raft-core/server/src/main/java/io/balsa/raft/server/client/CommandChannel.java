package io.balsa.raft.server.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.rpc.SessionCodec;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.Rejection;
import io.balsa.raft.server.wire.ClientWire.WireOutcome;
import io.balsa.raft.server.wire.ClientWire.WireOutcomes;
import io.balsa.raft.session.OrderedProposer;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Sends several commands of a session to their group in one request. Its futures never fail. Thread-safe. */
final class CommandChannel implements OrderedProposer.Channel<Bytes> {
  private final ClusterClient client;
  private final String group;
  private final Route route;

  CommandChannel(ClusterClient client, String group, Route route) {
    this.client = client;
    this.group = group;
    this.route = route;
  }

  @Override
  public CompletableFuture<List<Outcome<SessionResult<Bytes>>>> send(List<Bytes> commands) {
    List<Outcome<SessionResult<Bytes>>> outcomes = new ArrayList<>(commands.size());
    return route
        .send(new Request(Kind.PROPOSE, group, SessionCodec.encodeCommands(commands)))
        .thenCompose(response -> {
          if (!(response instanceof Outcome.Committed)) {
            outcomes.addAll(Collections.nCopies(commands.size(), Response.uncommitted(response)));
          }
          return collect(response, outcomes);
        })
        .handle((done, malformed) -> {
          while (outcomes.size() < commands.size()) {
            outcomes.add(new Outcome.Unknown<>());
          }
          return outcomes;
        });
  }

  private CompletableFuture<Void> collect(
      Outcome<Bytes> response, List<Outcome<SessionResult<Bytes>>> outcomes) {
    if (response instanceof Outcome.Committed<Bytes> committed) {
      WireOutcomes part = Protobuf.decode(WireOutcomes.parser(), committed.result());
      part.getOutcomesList().forEach(wire -> outcomes.add(decode(wire)));
      if (part.getRemainder() != 0) {
        return route
            .send(new Request(Kind.REMAINDER, group, Bytes.ofLong(part.getRemainder())))
            .thenCompose(next -> collect(next, outcomes));
      }
    }
    return CompletableFuture.allOf();
  }

  /** Decodes an outcome, and turns NOT_A_MEMBER into NO_LEADER, so that the session retries: a client can use another replica. */
  private static Outcome<SessionResult<Bytes>> decode(WireOutcome wire) {
    return wire.getRejected() == Rejection.NOT_A_MEMBER
        ? Response.rejected(RejectReason.NO_LEADER)
        : SessionCodec.decode(wire);
  }

  /**
   * Completes the futures of the locks' commands at once, and all others on the completion thread. The renewals of the locks must
   * not wait behind the application's continuations.
   */
  @Override
  public void complete(List<Runnable> completions) {
    if (group.equals(GroupNames.LOCKS)) {
      completions.forEach(Runnable::run);
    } else {
      client.completions.executeAll(completions);
    }
  }

  /**
   * Gives each session listener a serial executor of its own, so that a blocked listener doesn't keep the others from learning
   * that the session is suspended.
   */
  @Override
  public Executor newListenerExecutor() {
    return client.runtime().lane("balsa-session-listener");
  }

  @Override
  public <T> CompletableFuture<T> newFuture() {
    return new Calls.Result<>();
  }

  @Override
  public Throwable explain(SessionException timeout) {
    return route.explain(timeout);
  }
}
