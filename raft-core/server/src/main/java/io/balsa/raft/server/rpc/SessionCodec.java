package io.balsa.raft.server.rpc;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.wire.ClientWire.WireSessionLimits;
import io.balsa.raft.server.wire.ClientWire.WireSessionResult;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import java.time.Duration;
import java.util.Optional;

/** Encodes the results and the limits of sessions for clients. */
public final class SessionCodec {
  private SessionCodec() {}

  public static Bytes encode(SessionResult<Bytes> result) {
    var wire = WireSessionResult.newBuilder().setLogTimeNanos(result.logTime());
    if (result instanceof SessionResult.Applied<Bytes> applied) {
      wire.setApplied(Protobuf.wrap(applied.result()));
    } else if (result instanceof SessionResult.Refused<Bytes> refused) {
      wire.setRefused(refused.reason());
    } else if (result instanceof SessionResult.SessionUpdated<Bytes> updated) {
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
  public static Optional<SessionResult<Bytes>> decode(Bytes encoded) {
    WireSessionResult wire = Protobuf.decode(WireSessionResult.parser(), encoded);
    long time = wire.getLogTimeNanos();
    SessionResult<Bytes> result =
        switch (wire.getResultCase()) {
          case APPLIED -> new SessionResult.Applied<>(time, Protobuf.unwrap(wire.getApplied()));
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

  public static Bytes encodeLimits(SessionLimits limits) {
    return Protobuf.encode(
        WireSessionLimits.newBuilder()
            .setTtlNanos(limits.ttl().toNanos())
            .setSessionsMax(limits.sessionsMax())
            .setCommandsMax(limits.commandsMax())
            .setResultBytesMax(limits.resultBytesMax()));
  }

  public static SessionLimits decodeLimits(Bytes encoded) {
    WireSessionLimits wire = Protobuf.decode(WireSessionLimits.parser(), encoded);
    return new SessionLimits(
        Duration.ofNanos(wire.getTtlNanos()),
        wire.getSessionsMax(),
        wire.getCommandsMax(),
        wire.getResultBytesMax());
  }
}
