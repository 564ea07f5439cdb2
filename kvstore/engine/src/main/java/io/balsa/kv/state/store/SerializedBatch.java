package io.balsa.kv.state.store;

import com.google.protobuf.CodedOutputStream;
import io.balsa.raft.invariant.Invariant;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;

/**
 * Encodes writes in RocksDB's write batch format on the heap. Writing a batch then takes one native call instead of one
 * call per row.
 *
 * <pre>
 * +----------------+-----------+-----------------------------------------------------------------------
 * | sequence (8)   | count (4) | row: 0x05, column, size, key, size, value | 0x04, column, size, key ...
 * +----------------+-----------+-----------------------------------------------------------------------
 *   0, little endian             columns and sizes as varints
 * </pre>
 */
final class SerializedBatch {
  private static final int HEADER_BYTES = 12;
  private static final byte DELETION = 4;
  private static final byte VALUE = 5;

  /** The kind of a row, and the id of one of the two column families. */
  private static final int ROW_HEADER_BYTES = 2;

  /** Larger batches are written row by row, because an array can't exceed 2 GiB. */
  private static final long BYTES_MAX = 256 << 20;

  private SerializedBatch() {}

  static boolean isTooLarge(StoreWrites writes) {
    return sizeBytes(writes) > BYTES_MAX;
  }

  static byte[] of(StoreWrites writes, ColumnFamilies columns) {
    ByteBuffer out =
        ByteBuffer.allocate(Math.toIntExact(sizeBytes(writes))).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(0).putInt(writes.all().size());
    for (Map.Entry<byte[], byte[]> row : writes.all().entrySet()) {
      boolean deletion = StoreWrites.isDeletion(row.getValue());
      out.put(deletion ? DELETION : VALUE);
      putVarint(out, columns.idOf(row.getKey()));
      putSized(out, row.getKey());
      if (!deletion) {
        putSized(out, row.getValue());
      }
    }
    Invariant.check(!out.hasRemaining(), "the computed size of a batch is too large");
    return out.array();
  }

  private static long sizeBytes(StoreWrites writes) {
    long size = HEADER_BYTES;
    for (Map.Entry<byte[], byte[]> row : writes.all().entrySet()) {
      size += ROW_HEADER_BYTES + sizedBytes(row.getKey());
      size += StoreWrites.isDeletion(row.getValue()) ? 0 : sizedBytes(row.getValue());
    }
    return size;
  }

  private static long sizedBytes(byte[] bytes) {
    return CodedOutputStream.computeUInt32SizeNoTag(bytes.length) + (long) bytes.length;
  }

  private static void putSized(ByteBuffer out, byte[] bytes) {
    putVarint(out, bytes.length);
    out.put(bytes);
  }

  private static void putVarint(ByteBuffer out, int number) {
    int left = number;
    while (left > 0x7f) {
      out.put((byte) (left | 0x80));
      left >>>= 7;
    }
    out.put((byte) left);
  }
}
