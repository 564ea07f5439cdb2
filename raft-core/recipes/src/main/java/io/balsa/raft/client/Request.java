package io.balsa.raft.client;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.spi.Transport.ClientHandler;
import java.nio.ByteBuffer;

/**
 * A client's request.
 *
 * @param seenIndex the last entry whose effect the client has seen; only for {@link #LOCAL}
 */
record Request(byte kind, GroupId group, long seenIndex, Bytes body) {
  /** Asks for the endpoints of the host's peers, one per line. */
  static final byte LOCATE = 1;

  static final byte SESSION_LIMITS = 2;
  static final byte PROPOSE = 3;
  static final byte LINEARIZABLE = 4;
  static final byte LEASE = 5;
  static final byte LOCAL = 6;
  static final byte ADMINISTER = 7;

  /** Leaves room for the header of a request or a response. */
  static final int BODY_BYTES_MAX = ClientHandler.BYTES_MAX - 64;

  private static final int HEADER_BYTES = 17;

  Bytes encode() {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + body.size());
    body.writeTo(out.put(kind).putLong(group.value()).putLong(seenIndex));
    return Bytes.wrap(out.array());
  }

  static Request decode(Bytes in) {
    return new Request(
        in.byteAt(0), GroupId.of(in.getLong(1)), in.getLong(9), in.slice(HEADER_BYTES));
  }
}
