package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.StorageException;
import java.nio.ByteBuffer;

/** Encodes and decodes the value of an entry's row. */
final class EntryCodec {
  /*
   *   0         4               12      13       21
   *   +---------+---------------+-------+--------+-------------------+
   *   | CRC32C  | term        8 | kind 1| time 8 | payload           |
   *   +---------+---------------+-------+--------+-------------------+
   *
   * The checksum also covers the key (see RowChecksum), which contains the group and index.
   */
  private static final int HEADER_BYTES = RowChecksum.BYTES + 17;

  private EntryCodec() {}

  static byte[] encode(byte[] key, Entry entry) {
    byte[] row = new byte[HEADER_BYTES + entry.payload().size()];
    ByteBuffer out = ByteBuffer.wrap(row).position(RowChecksum.BYTES);
    out.putLong(entry.term()).put((byte) entry.kind().code()).putLong(entry.timeMillis());
    entry.payload().copyTo(row, HEADER_BYTES);
    return RowChecksum.seal(key, row);
  }

  /** @throws StorageException if the value is damaged or belongs to another key */
  static Entry decode(byte[] key, byte[] value) {
    ByteBuffer body = RowChecksum.unseal(key, value);
    try {
      EntryId id = new EntryId(body.getLong(), KeyLayout.indexOf(key));
      Entry.Kind kind = Entry.Kind.ofCode(body.get());
      long timeMillis = body.getLong();
      return new Entry(
          id, kind, Bytes.wrap(value, HEADER_BYTES, value.length - HEADER_BYTES), timeMillis);
    } catch (RuntimeException e) {
      throw new DataCorruptionException(
          KeyLayout.describe(key) + " is invalid: " + e.getMessage(), e);
    }
  }
}
