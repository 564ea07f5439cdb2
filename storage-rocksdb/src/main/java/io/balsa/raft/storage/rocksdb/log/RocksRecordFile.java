package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/** A record file of RocksDB: a write-ahead log or a MANIFEST. Only one block is in memory, because long keys
 * make a MANIFEST of any size. Not thread-safe. */
final class RocksRecordFile implements AutoCloseable {
  /*
   * A file consists of blocks of 32 KiB. A record lies within one block. A write that doesn't fit into one block
   * consists of several records.
   *
   *   0            4         6       7
   *   +------------+---------+-------+------------------+
   *   | checksum 4 | size  2 | type 1| payload          |     little-endian; the checksum covers type and payload
   *   +------------+---------+-------+------------------+
   *
   * The format is described in RocksDB's wiki ("Write Ahead Log File Format"). RocksDB writes types above 4 only if it
   * recycles or compresses files, and LogDatabase disables both.
   */
  private static final int BLOCK_BYTES = 32 * 1024;
  private static final int HEADER_BYTES = 7;
  private static final int TYPE_AT = 6;
  private static final int CRC_MASK_DELTA = 0xa282ead8;
  private static final int TYPE_MAX = 4;

  private final Path file;
  private final RandomAccessFile content;
  private final long size;
  private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
  private long blockAt = -1;

  RocksRecordFile(Path file) throws IOException {
    this.file = file;
    this.size = Files.size(file);
    this.content = new RandomAccessFile(file.toFile(), "r");
  }

  String name() {
    return file.getFileName().toString();
  }

  long size() {
    return size;
  }

  /** Returns the offset of the first broken record; empty if all records are intact. */
  Optional<Long> firstBroken() throws IOException {
    long offset = 0;
    while (offset < size) {
      int at = load(offset);
      if (at + HEADER_BYTES > BLOCK_BYTES && block.limit() == BLOCK_BYTES) {
        offset += BLOCK_BYTES - at; // The padding at the end of a block.
      } else if (isWhole(offset)) {
        offset += HEADER_BYTES + payloadBytes(at);
      } else {
        return Optional.of(offset);
      }
    }
    return Optional.empty();
  }

  boolean isWhole(long offset) throws IOException {
    int at = load(offset);
    if (at + HEADER_BYTES > block.limit() || at + HEADER_BYTES + payloadBytes(at) > block.limit()) {
      return false;
    }
    int type = block.get(at + TYPE_AT);
    if (type < 1 || type > TYPE_MAX) {
      return false;
    }
    CRC32C crc = new CRC32C();
    crc.update(block.array(), at + TYPE_AT, 1 + payloadBytes(at));
    int value = (int) crc.getValue();
    return block.getInt(at) == ((value >>> 15) | (value << 17)) + CRC_MASK_DELTA;
  }

  /** Returns whether a broken record may be a torn write. The header of a torn write is incomplete, blank or valid. */
  boolean mayBeTorn(long offset) throws IOException {
    int at = load(offset);
    if (at + HEADER_BYTES > block.limit()) {
      return true;
    }
    int type = block.get(at + TYPE_AT);
    return type >= 0 && type <= TYPE_MAX && at + HEADER_BYTES + payloadBytes(at) <= BLOCK_BYTES;
  }

  private int payloadBytes(int at) {
    return Short.toUnsignedInt(block.getShort(at + 4));
  }

  /** Reads the block that contains an offset, and returns the offset's position in it. */
  private int load(long offset) throws IOException {
    int at = (int) (offset % BLOCK_BYTES);
    if (blockAt != offset - at) {
      blockAt = offset - at;
      block.limit((int) Math.min(BLOCK_BYTES, size - blockAt));
      content.seek(blockAt);
      content.readFully(block.array(), 0, block.limit());
    }
    return at;
  }

  @Override
  public void close() throws IOException {
    content.close();
  }

  StorageException damaged(long broken, String why) {
    return new DataCorruptionException(
        file + " is damaged: the record at offset " + broken + " is broken, " + why);
  }
}
