package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The checksum of every row. RocksDB has its own checksums for blocks and WAL records. The row's checksum also detects
 * a value that is stored under the wrong key, and damage in memory before RocksDB received the row.
 */
final class RowChecksum {
  /*
   *   0         4
   *   +---------+------------------+
   *   | CRC32C  | body             |     the CRC covers the row's key, then the body
   *   +---------+------------------+
   */
  static final int BYTES = 4;

  private RowChecksum() {}

  /** Writes the checksum in front of the body, which starts at offset {@link #BYTES} of {@code row}. */
  static byte[] seal(byte[] key, byte[] row) {
    ByteBuffer.wrap(row).putInt(crc(key, row));
    return row;
  }

  /** Returns the body. Throws {@link StorageException} if {@link #seal} didn't create the row for this key. */
  static ByteBuffer unseal(byte[] key, byte[] row) {
    if (row.length < BYTES || ByteBuffer.wrap(row).getInt() != crc(key, row)) {
      throw new DataCorruptionException(KeyLayout.describe(key) + " is damaged: checksum mismatch");
    }
    return ByteBuffer.wrap(row, BYTES, row.length - BYTES);
  }

  private static int crc(byte[] key, byte[] row) {
    CRC32C crc = new CRC32C();
    crc.update(key);
    crc.update(row, BYTES, row.length - BYTES);
    return (int) crc.getValue();
  }
}
