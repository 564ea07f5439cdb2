package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Function;

/** Encodes and decodes the values of all rows except entries. Each value starts with a {@link RowChecksum}. */
final class RowCodec {
  /*
   *   number      +-----+----------+
   *               | CRC | number 8 |
   *               +-----+----------+
   *
   *               the version of the format, the incarnation, the term of a term start or membership
   *
   *   hard state  +-----+--------+-----------------------+-------------+
   *               | CRC | term 8 | lostThrough, then     | vote, ASCII |   no vote: nothing
   *               |     |        | commitHint, each:     |             |   (a node's id is never empty)
   *               |     |        | term 8, index 8       |             |
   *               +-----+--------+-----------------------+-------------+
   *
   *   base        +-----+--------+---------+--------+------------+------------+-----------------+
   *               | CRC | last's | last's  | last's | member-    | member-    | membership,     |
   *               |     | term 8 | index 8 | time 8 | ship's     | ship's     | as in a log     |
   *               |     |        |         |        | term 8     | index 8    | entry           |
   *               +-----+--------+---------+--------+------------+------------+-----------------+
   */
  private static final int HARD_STATE_IDS_BYTES = 40;
  private static final int BASE_FIXED_BYTES = 40;

  private RowCodec() {}

  static byte[] encodeNumber(byte[] key, long number) {
    byte[] row = new byte[RowChecksum.BYTES + Long.BYTES];
    ByteBuffer.wrap(row).putLong(RowChecksum.BYTES, number);
    return RowChecksum.seal(key, row);
  }

  /** All decoders throw {@link StorageException} if the value is damaged or belongs to a different key. */
  static long decodeNumber(byte[] key, byte[] value) {
    return decode(key, value, ByteBuffer::getLong);
  }

  static byte[] encodeHardState(byte[] key, HardState hardState) {
    byte[] vote =
        hardState
            .votedFor()
            .map(node -> node.value().getBytes(StandardCharsets.US_ASCII))
            .orElse(new byte[0]);
    byte[] row = new byte[RowChecksum.BYTES + HARD_STATE_IDS_BYTES + vote.length];
    ByteBuffer out = ByteBuffer.wrap(row).position(RowChecksum.BYTES).putLong(hardState.term());
    putId(out, hardState.lostThrough());
    putId(out, hardState.commitHint());
    out.put(vote);
    return RowChecksum.seal(key, row);
  }

  static HardState decodeHardState(byte[] key, byte[] value) {
    return decode(key, value, RowCodec::hardState);
  }

  static byte[] encodeBase(byte[] key, SnapshotMeta base) {
    Bytes membership = base.membership().membership().encode();
    byte[] row = new byte[RowChecksum.BYTES + BASE_FIXED_BYTES + membership.size()];
    ByteBuffer out = ByteBuffer.wrap(row).position(RowChecksum.BYTES);
    putId(out, base.last());
    out.putLong(base.timeMillis());
    putId(out, base.membership().id());
    membership.writeTo(out);
    return RowChecksum.seal(key, row);
  }

  static SnapshotMeta decodeBase(byte[] key, byte[] value) {
    return decode(key, value, RowCodec::base);
  }

  private static HardState hardState(ByteBuffer in) {
    long term = in.getLong();
    EntryId forgotten = getId(in);
    EntryId commitHint = getId(in);
    String vote = StandardCharsets.US_ASCII.decode(in).toString();
    return new HardState(
        term,
        vote.isEmpty() ? Optional.empty() : Optional.of(NodeId.of(vote)),
        forgotten,
        commitHint);
  }

  private static SnapshotMeta base(ByteBuffer in) {
    EntryId last = getId(in);
    long timeMillis = in.getLong();
    EntryId membershipId = getId(in);
    Membership membership = Membership.decode(Bytes.copyOf(in));
    return new SnapshotMeta(last, new MembershipEntry(membershipId, membership), timeMillis);
  }

  private static void putId(ByteBuffer out, EntryId id) {
    out.putLong(id.term()).putLong(id.index());
  }

  private static EntryId getId(ByteBuffer in) {
    return new EntryId(in.getLong(), in.getLong());
  }

  /** Verifies the checksum and decodes the body. A body with a valid checksum but invalid content is also refused. */
  private static <T> T decode(byte[] key, byte[] value, Function<ByteBuffer, T> decoder) {
    ByteBuffer body = RowChecksum.unseal(key, value);
    try {
      T decoded = decoder.apply(body);
      if (body.hasRemaining()) {
        throw new IllegalArgumentException(body.remaining() + " bytes too many");
      }
      return decoded;
    } catch (RuntimeException e) {
      throw new DataCorruptionException(
          KeyLayout.describe(key) + " is invalid: " + e.getMessage(), e);
    }
  }
}
