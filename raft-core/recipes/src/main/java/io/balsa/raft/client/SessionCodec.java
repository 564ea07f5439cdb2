package io.balsa.raft.client;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import java.nio.ByteBuffer;
import java.time.Duration;

/** Encodes the results and the limits of sessions for clients. */
final class SessionCodec {
  private SessionCodec() {}

  static <R> Bytes encode(SessionResult<R> result, ResultCodec<R> codec) {
    if (result instanceof SessionResult.Applied<R> applied) {
      return encode('A', result, codec.encode(applied.result()));
    } else if (result instanceof SessionResult.Refused<R> refused) {
      return encode('F', result, Bytes.utf8(refused.reason()));
    } else if (result instanceof SessionResult.SessionUpdated<R> updated) {
      return encode('S', result, Bytes.ofLong(updated.session()));
    } else if (result instanceof SessionResult.ResultEvicted) {
      return encode('V', result, Bytes.EMPTY);
    } else if (result instanceof SessionResult.AlreadyAcknowledged) {
      return encode('K', result, Bytes.EMPTY);
    } else if (result instanceof SessionResult.Expired) {
      return encode('X', result, Bytes.EMPTY);
    }
    return encode(result instanceof SessionResult.TooManyPending ? 'P' : 'I', result, Bytes.EMPTY);
  }

  private static Bytes encode(char kind, SessionResult<?> result, Bytes body) {
    ByteBuffer out = ByteBuffer.allocate(1 + Long.BYTES + body.size());
    body.writeTo(out.put((byte) kind).putLong(result.logTime()));
    return Bytes.wrap(out.array());
  }

  static <R> SessionResult<R> decode(Bytes in, ResultCodec<R> codec) {
    long time = in.getLong(1);
    Bytes body = in.slice(1 + Long.BYTES);
    return switch (in.byteAt(0)) {
      case 'A' -> new SessionResult.Applied<>(time, codec.decode(body));
      case 'F' -> new SessionResult.Refused<>(time, body.toUtf8());
      case 'S' -> new SessionResult.SessionUpdated<>(time, body.getLong(0));
      case 'V' -> new SessionResult.ResultEvicted<>(time);
      case 'K' -> new SessionResult.AlreadyAcknowledged<>(time);
      case 'X' -> new SessionResult.Expired<>(time);
      case 'P' -> new SessionResult.TooManyPending<>(time);
      default -> new SessionResult.InvalidCommand<>(time);
    };
  }

  static Bytes encodeLimits(SessionLimits limits) {
    ByteBuffer out = ByteBuffer.allocate(Long.BYTES + 3 * Integer.BYTES);
    out.putLong(limits.ttl().toNanos()).putInt(limits.sessionsMax());
    return Bytes.wrap(out.putInt(limits.commandsMax()).putInt(limits.resultBytesMax()).array());
  }

  static SessionLimits decodeLimits(Bytes bytes) {
    ByteBuffer in = bytes.asByteBuffer();
    return new SessionLimits(Duration.ofNanos(in.getLong()), in.getInt(), in.getInt(), in.getInt());
  }
}
