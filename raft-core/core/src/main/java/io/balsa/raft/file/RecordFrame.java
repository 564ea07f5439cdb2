package io.balsa.raft.file;

import io.balsa.raft.model.Bytes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The format of a record in a segment.
 *
 * <pre>
 *   0                   4                   8                                       16
 *   +-------------------+-------------------+---------------------------------------+
 *   | body size         | chain             | durable through (offset)              |
 *   +-------------------+-------------------+---------------------------------------+
 *   | checksum          | position tag      | body, padded with zeros to 8 bytes …  |
 *   +-------------------+-------------------+---------------------------------------+
 * </pre>
 *
 * <ul>
 *   <li>The checksum (CRC-32C) covers the store id, the segment number, the record's offset, the fields before the
 *       checksum and the padded body. A record is therefore valid only at the position for which it was written. This
 *       reveals the remains of recycled files and misdirected writes (trap D6).
 *   <li>The position tag is a hash of the store id, the segment number and the record's offset. It shows whether a
 *       record was written for this position, even if the record's size or body is corrupt.
 *   <li>{@code chain} is the checksum of the previous record. Without this field, recovery could mistake an old
 *       record after the end of the log for a continuation of the log.
 *   <li>{@code durable through} is the offset up to which the segment was durable when the record was written. If a
 *       valid record follows a corrupt one, this offset can prove that the corrupt record was already durable, and
 *       isn't a torn write (trap D3).
 * </ul>
 */
final class RecordFrame {
  static final int HEADER_BYTES = 24;
  private static final int CHECKSUM_AT = 16;
  private static final int TAG_AT = 20;

  private RecordFrame() {}

  /** Returns the size of the header and the padded body. */
  static long sizeOf(long bodyBytes) {
    return HEADER_BYTES + align(bodyBytes);
  }

  static long align(long bytes) {
    return (bytes + 7) & -8L;
  }

  /**
   * Completes a frame whose body is already in the buffer.
   *
   * @param frameAt the position of the frame; the body follows after {@link #HEADER_BYTES} and ends at the buffer's
   *     position
   * @return the checksum, which the next frame contains as its {@code chain}
   */
  static int seal(
      ByteBuffer buffer, int frameAt, Position position, int chain, long durableThrough) {
    int bodyAt = frameAt + HEADER_BYTES;
    int bodyBytes = buffer.position() - bodyAt;
    while (buffer.position() < bodyAt + align(bodyBytes)) {
      buffer.put((byte) 0);
    }
    putFields(buffer, frameAt, bodyBytes, position, chain, durableThrough);
    int checksum = checksum(buffer, frameAt, bodyBytes, position);
    buffer.putInt(frameAt + CHECKSUM_AT, checksum);
    return checksum;
  }

  /** Like {@link #seal}, for a body in pieces. Writes the header to the start of the buffer, and appends the padding to the pieces. */
  static int sealPieces(
      ByteBuffer header, List<Bytes> body, Position position, int chain, long durableThrough) {
    int bodyBytes = Math.toIntExact(body.stream().mapToLong(Bytes::size).sum());
    body.add(Bytes.wrap(new byte[(int) (align(bodyBytes) - bodyBytes)]));
    putFields(header, 0, bodyBytes, position, chain, durableThrough);
    CRC32C crc = beginChecksum(header, 0, position);
    body.forEach(piece -> piece.update(crc));
    header.putInt(CHECKSUM_AT, (int) crc.getValue());
    return (int) crc.getValue();
  }

  private static void putFields(
      ByteBuffer buffer,
      int frameAt,
      int bodyBytes,
      Position position,
      int chain,
      long durableThrough) {
    buffer.putInt(frameAt, bodyBytes);
    buffer.putInt(frameAt + 4, chain);
    buffer.putLong(frameAt + 8, durableThrough);
    buffer.putInt(frameAt + TAG_AT, position.tag());
  }

  static int bodyBytes(ByteBuffer buffer, int frameAt) {
    return buffer.getInt(frameAt);
  }

  static int chain(ByteBuffer buffer, int frameAt) {
    return buffer.getInt(frameAt + 4);
  }

  static long durableThrough(ByteBuffer buffer, int frameAt) {
    return buffer.getLong(frameAt + 8);
  }

  static int checksumAt(ByteBuffer buffer, int frameAt) {
    return buffer.getInt(frameAt + CHECKSUM_AT);
  }

  /** Returns whether the frame at this position is valid. */
  static boolean isIntact(ByteBuffer buffer, int frameAt, Position position) {
    int bodyBytes = bodyBytes(buffer, frameAt);
    return isTagged(buffer, frameAt, position)
        && checksumAt(buffer, frameAt) == checksum(buffer, frameAt, bodyBytes, position);
  }

  /** Returns whether a frame was written for this position, even if the frame is no longer valid. */
  static boolean isTagged(ByteBuffer buffer, int frameAt, Position position) {
    return buffer.getInt(frameAt + TAG_AT) == position.tag();
  }

  private static int checksum(ByteBuffer buffer, int frameAt, int bodyBytes, Position position) {
    CRC32C crc = beginChecksum(buffer, frameAt, position);
    crc.update(part(buffer, frameAt + HEADER_BYTES, (int) align(bodyBytes)));
    return (int) crc.getValue();
  }

  private static CRC32C beginChecksum(ByteBuffer buffer, int frameAt, Position position) {
    CRC32C crc = new CRC32C();
    ByteBuffer where = ByteBuffer.allocate(3 * Long.BYTES);
    crc.update(
        where
            .putLong(position.storeId())
            .putLong(position.segment())
            .putLong(position.offset())
            .flip());
    crc.update(part(buffer, frameAt, CHECKSUM_AT));
    return crc;
  }

  private static ByteBuffer part(ByteBuffer buffer, int at, int bytes) {
    return buffer.duplicate().limit(at + bytes).position(at);
  }

  /** The position of a frame, which is unique across all stores. */
  record Position(long storeId, long segment, long offset) {
    private static final long ODD = 0x9E3779B97F4A7C15L;

    /** Returns a hash that is unpredictable without the store id. It is never 0, so that blank data never matches. */
    int tag() {
      long mixed = (storeId ^ segment * ODD) * ODD;
      mixed = (mixed ^ mixed >>> 32 ^ offset) * ODD;
      return (int) (mixed >>> 32) | 1;
    }
  }
}
