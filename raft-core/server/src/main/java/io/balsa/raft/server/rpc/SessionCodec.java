package io.balsa.raft.server.rpc;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.wire.ClientWire.Rejection;
import io.balsa.raft.server.wire.ClientWire.WireOutcome;
import io.balsa.raft.server.wire.ClientWire.WireSessionLimits;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Encodes the commands of sessions and their outcomes, between a client and a host. */
public final class SessionCodec {
  private static final int COMMANDS_MAX = 1024;

  private SessionCodec() {}

  public static Bytes encodeCommands(List<Bytes> commands) {
    ByteBuffer out =
        ByteBuffer.allocate(
            commands.stream().mapToInt(command -> Integer.BYTES + command.size()).sum());
    commands.forEach(command -> command.writeTo(out.putInt(command.size())));
    return Bytes.wrap(out.array());
  }

  /** Decodes the commands in a request's body. Throws a {@link RuntimeException} if the body is malformed. */
  public static List<Bytes> decodeCommands(Bytes body) {
    List<Bytes> commands = new ArrayList<>();
    ByteBuffer sizes = body.asByteBuffer();
    for (int end = 0; end < body.size(); ) {
      if (commands.size() == COMMANDS_MAX) {
        throw new IllegalArgumentException("a request has more than " + COMMANDS_MAX + " commands");
      }
      int start = end + Integer.BYTES;
      end = start + sizes.getInt(end);
      commands.add(body.slice(start, end));
    }
    return commands;
  }

  public static WireOutcome encode(Outcome<SessionResult<Bytes>> outcome) {
    WireOutcome.Builder wire = WireOutcome.newBuilder();
    switch (outcome) {
      case Outcome.Committed<SessionResult<Bytes>> committed -> encode(committed.result(), wire);
      case Outcome.Refused<?> refused -> wire.setRefusedByHost(refused.reason());
      case Outcome.Rejected<?> rejected ->
          wire.setRejected(Rejection.valueOf(rejected.reason().name()));
      case Outcome.Unknown<?> _ -> {}
    }
    return wire.build();
  }

  private static void encode(SessionResult<Bytes> result, WireOutcome.Builder wire) {
    switch (result) {
      case SessionResult.Applied<Bytes> applied ->
          wire.setApplied(Protobuf.wrap(applied.result())).setUsesSession(applied.usesSession());
      case SessionResult.Refused<Bytes> refused -> wire.setRefused(refused.reason());
      case SessionResult.Opened<Bytes> opened ->
          wire.getOpenedBuilder()
              .setSession(opened.session())
              .setLimits(encodeLimits(opened.limits()));
      case SessionResult.ResultEvicted<Bytes> evicted ->
          wire.setResultEvicted(true).setUsesSession(evicted.usesSession());
      case SessionResult.SessionUpdated<Bytes> _ -> wire.setSessionUpdated(true);
      case SessionResult.Skipped<Bytes> _ -> wire.setSkipped(true);
      case SessionResult.OutOfOrder<Bytes> _ -> wire.setOutOfOrder(true);
      case SessionResult.Expired<Bytes> _ -> wire.setExpired(true);
      case SessionResult.TooManyPending<Bytes> _ -> wire.setTooManyPending(true);
      case SessionResult.InvalidCommand<Bytes> _ -> wire.setInvalidCommand(true);
    }
  }

  /**
   * Decodes a command's outcome. A committed outcome has {@link EntryId#ZERO}, because sessions don't need the ids of their
   * entries.
   */
  public static Outcome<SessionResult<Bytes>> decode(WireOutcome wire) {
    return switch (wire.getOutcomeCase()) {
      case APPLIED ->
          committed(
              new SessionResult.Applied<>(
                  Protobuf.unwrap(wire.getApplied()), wire.getUsesSession()));
      case REFUSED -> committed(new SessionResult.Refused<>(wire.getRefused()));
      case OPENED ->
          committed(
              new SessionResult.Opened<>(
                  wire.getOpened().getSession(), decodeLimits(wire.getOpened().getLimits())));
      case RESULT_EVICTED -> committed(new SessionResult.ResultEvicted<>(wire.getUsesSession()));
      case SESSION_UPDATED -> committed(new SessionResult.SessionUpdated<>());
      case SKIPPED -> committed(new SessionResult.Skipped<>());
      case OUT_OF_ORDER -> committed(new SessionResult.OutOfOrder<>());
      case EXPIRED -> committed(new SessionResult.Expired<>());
      case TOO_MANY_PENDING -> committed(new SessionResult.TooManyPending<>());
      case INVALID_COMMAND -> committed(new SessionResult.InvalidCommand<>());
      case REFUSED_BY_HOST -> new Outcome.Refused<>(wire.getRefusedByHost());
      case REJECTED -> Response.outcomeOf(wire.getRejected());
      case OUTCOME_NOT_SET -> new Outcome.Unknown<>();
    };
  }

  private static Outcome<SessionResult<Bytes>> committed(SessionResult<Bytes> result) {
    return new Outcome.Committed<>(EntryId.ZERO, result);
  }

  private static WireSessionLimits.Builder encodeLimits(SessionLimits limits) {
    return WireSessionLimits.newBuilder()
        .setTtlNanos(limits.ttl().toNanos())
        .setSessionsMax(limits.sessionsMax())
        .setCommandsMax(limits.commandsMax())
        .setResultBytesMax(limits.resultBytesMax());
  }

  private static SessionLimits decodeLimits(WireSessionLimits wire) {
    return new SessionLimits(
        Duration.ofNanos(wire.getTtlNanos()),
        wire.getSessionsMax(),
        wire.getCommandsMax(),
        wire.getResultBytesMax());
  }
}
