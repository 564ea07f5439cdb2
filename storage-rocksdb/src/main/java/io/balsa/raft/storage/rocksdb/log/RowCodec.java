package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.file.format.MetaLayout;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.HardState;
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
   *   base        the CRC, then a MetaLayout
   */
  private static final int HARD_STATE_IDS_BYTES = 40;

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
    MetaLayout.writeId(out, hardState.lostThrough());
    MetaLayout.writeId(out, hardState.commitHint());
    out.put(vote);
    return RowChecksum.seal(key, row);
  }

  static HardState decodeHardState(byte[] key, byte[] value) {
    return decode(key, value, RowCodec::hardState);
  }

  static byte[] encodeBase(byte[] key, SnapshotMeta base) {
    Bytes encoded = MetaLayout.encode(base);
    byte[] row = new byte[RowChecksum.BYTES + encoded.size()];
    encoded.copyTo(row, RowChecksum.BYTES);
    return RowChecksum.seal(key, row);
  }

  static SnapshotMeta decodeBase(byte[] key, byte[] value) {
    return decode(key, value, in -> MetaLayout.read(in, ByteBuffer::remaining));
  }

  private static HardState hardState(ByteBuffer in) {
    long term = in.getLong();
    EntryId lostThrough = MetaLayout.readId(in);
    EntryId commitHint = MetaLayout.readId(in);
    String vote = StandardCharsets.US_ASCII.decode(in).toString();
    return new HardState(
        term,
        vote.isEmpty() ? Optional.empty() : Optional.of(NodeId.of(vote)),
        lostThrough,
        commitHint);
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
