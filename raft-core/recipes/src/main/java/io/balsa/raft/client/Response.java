package io.balsa.raft.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RejectReason;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Function;

/**
 * A host's response. Each one tells the client whether to look for a better host.
 *
 * @param rank how well the host can serve the group, from {@link #ABSENT} to {@link #LEADER}
 */
record Response(byte rank, Outcome<Bytes> outcome) {
  static final byte ABSENT = 0;
  static final byte LEADERLESS = 1;
  static final byte FOLLOWER = 2;
  static final byte LEADER = 3;

  static <T> Outcome<T> rejected(RejectReason reason) {
    return new Outcome.Rejected<>(reason, Optional.empty());
  }

  @SuppressWarnings("unchecked") // Only Committed contains a result.
  static <A, B> Outcome<B> map(Outcome<A> outcome, Function<A, B> mapper) {
    return outcome instanceof Outcome.Committed<A> committed
        ? new Outcome.Committed<>(committed.id(), mapper.apply(committed.result()))
        : (Outcome<B>) outcome;
  }

  Bytes encode() {
    if (outcome instanceof Outcome.Committed<Bytes> committed) {
      return encode('C', committed.id(), committed.result());
    } else if (outcome instanceof Outcome.Refused<Bytes> refused) {
      return encode('F', EntryId.ZERO, Bytes.utf8(refused.reason()));
    } else if (outcome instanceof Outcome.Rejected<Bytes> rejected) {
      return encode('J', EntryId.ZERO, Bytes.utf8(rejected.reason().name()));
    }
    return encode('U', EntryId.ZERO, Bytes.EMPTY);
  }

  private Bytes encode(char kind, EntryId id, Bytes body) {
    ByteBuffer out = ByteBuffer.allocate(2 + 2 * Long.BYTES + body.size());
    out.put(rank).put((byte) kind);
    body.writeTo(out.putLong(id.term()).putLong(id.index()));
    return Bytes.wrap(out.array());
  }

  static Response decode(Bytes bytes) {
    ByteBuffer in = bytes.asByteBuffer();
    byte rank = in.get();
    byte kind = in.get();
    EntryId id = new EntryId(in.getLong(), in.getLong());
    Bytes body = bytes.slice(bytes.size() - in.remaining());
    Outcome<Bytes> outcome =
        switch (kind) {
          case 'C' -> new Outcome.Committed<>(id, body);
          case 'F' -> new Outcome.Refused<>(body.toUtf8());
          case 'J' -> rejected(RejectReason.valueOf(body.toUtf8()));
          default -> new Outcome.Unknown<>();
        };
    return new Response(rank, outcome);
  }
}
