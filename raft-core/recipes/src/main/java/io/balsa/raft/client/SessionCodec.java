package io.balsa.raft.client;

import io.balsa.raft.client.wire.ClientWire.WireSessionLimits;
import io.balsa.raft.client.wire.ClientWire.WireSessionResult;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import java.time.Duration;
import java.util.Optional;

/** Encodes the results and the limits of sessions for clients. */
final class SessionCodec {
  private SessionCodec() {}

  static <R> Bytes encode(SessionResult<R> result, ResultCodec<R> codec) {
    var wire = WireSessionResult.newBuilder().setLogTimeNanos(result.logTime());
    if (result instanceof SessionResult.Applied<R> applied) {
      wire.setApplied(Protobuf.wrap(codec.encode(applied.result())));
    } else if (result instanceof SessionResult.Refused<R> refused) {
      wire.setRefused(refused.reason());
    } else if (result instanceof SessionResult.SessionUpdated<R> updated) {
      wire.setSessionUpdated(updated.session());
    } else if (result instanceof SessionResult.ResultEvicted) {
      wire.setResultEvicted(true);
    } else if (result instanceof SessionResult.AlreadyAcknowledged) {
      wire.setAlreadyAcknowledged(true);
    } else if (result instanceof SessionResult.Expired) {
      wire.setExpired(true);
    } else if (result instanceof SessionResult.TooManyPending) {
      wire.setTooManyPending(true);
    } else if (result instanceof SessionResult.InvalidCommand) {
      wire.setInvalidCommand(true);
    }
    return Protobuf.encode(wire);
  }

  /** Returns empty for a kind of result that only a newer host knows. */
  static <R> Optional<SessionResult<R>> decode(Bytes encoded, ResultCodec<R> codec) {
    WireSessionResult wire = Protobuf.decode(WireSessionResult.parser(), encoded);
    long time = wire.getLogTimeNanos();
    SessionResult<R> result =
        switch (wire.getResultCase()) {
          case APPLIED ->
              new SessionResult.Applied<>(time, codec.decode(Protobuf.unwrap(wire.getApplied())));
          case REFUSED -> new SessionResult.Refused<>(time, wire.getRefused());
          case SESSION_UPDATED ->
              new SessionResult.SessionUpdated<>(time, wire.getSessionUpdated());
          case RESULT_EVICTED -> new SessionResult.ResultEvicted<>(time);
          case ALREADY_ACKNOWLEDGED -> new SessionResult.AlreadyAcknowledged<>(time);
          case EXPIRED -> new SessionResult.Expired<>(time);
          case TOO_MANY_PENDING -> new SessionResult.TooManyPending<>(time);
          case INVALID_COMMAND -> new SessionResult.InvalidCommand<>(time);
          case RESULT_NOT_SET -> null;
        };
    return Optional.ofNullable(result);
  }

  static Bytes encodeLimits(SessionLimits limits) {
    return Protobuf.encode(
        WireSessionLimits.newBuilder()
            .setTtlNanos(limits.ttl().toNanos())
            .setSessionsMax(limits.sessionsMax())
            .setCommandsMax(limits.commandsMax())
            .setResultBytesMax(limits.resultBytesMax()));
  }

  static SessionLimits decodeLimits(Bytes encoded) {
    WireSessionLimits wire = Protobuf.decode(WireSessionLimits.parser(), encoded);
    return new SessionLimits(
        Duration.ofNanos(wire.getTtlNanos()),
        wire.getSessionsMax(),
        wire.getCommandsMax(),
        wire.getResultBytesMax());
  }
}
