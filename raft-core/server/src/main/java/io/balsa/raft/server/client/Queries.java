package io.balsa.raft.server.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.session.SessionException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Repeats the queries of one group until a replica answers. Thread-safe. */
final class Queries {
  private final Calls calls;
  private final Executor completer;
  private final ReadRoute route;
  private final String group;

  Queries(String group, Calls calls, Executor completer, ReadRoute route) {
    this.completer = completer;
    this.group = group;
    this.calls = calls;
    this.route = route;
  }

  CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout) {
    Kind kind =
        switch (mode) {
          case LINEARIZABLE -> Kind.LINEARIZABLE;
          case LEASE -> Kind.LEASE;
          case LOCAL -> Kind.LOCAL;
        };
    return send(kind, query, timeout, Outcome.Committed::result);
  }

  <T> CompletableFuture<T> send(
      Kind kind, Bytes body, Duration timeout, Function<Outcome.Committed<Bytes>, T> toResult) {
    if (body.size() > Request.BODY_BYTES_MAX) {
      return CompletableFuture.failedFuture(new ReadFailedException(RejectReason.TOO_LARGE));
    }
    return calls.start(
        Calls.memoryOf(group, body.size()),
        timeout,
        completer,
        this::failure,
        call -> {
          var _ =
              route
                  .send(kind, body)
                  .thenAccept(outcome -> {
                    if (outcome instanceof Outcome.Committed<Bytes> answer) {
                      call.succeed(toResult.apply(answer));
                    } else if (outcome instanceof Outcome.Refused<Bytes> refused) {
                      call.fail(new IllegalStateException(refused.reason()));
                    } else {
                      call.retry();
                    }
                  });
        });
  }

  private Throwable failure(SessionException.Reason reason) {
    return switch (reason) {
      case CLOSED -> new IllegalStateException("the client is closed");
      case TOO_MANY_PENDING -> new ReadFailedException(RejectReason.OVERLOADED);
      default -> route.explain(new ReadFailedException(RejectReason.TIMED_OUT));
    };
  }
}
