package io.balsa.kv.etcd.wal;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.kv.etcd.EtcdDatabase.Receiver;
import io.balsa.kv.proto.etcd.WalRecord;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads and verifies the records of the log's files, one record at a time. Not thread-safe. */
final class SegmentReader {
  /** The protobuf tags of a record's type and checksum, which are its first and third bytes. */
  private static final long RECORD_TAGS = 0x100008;

  private static final long RECORD_TAGS_MASK = 0xff00ff;

  /*
   * A segment is a sequence of frames, followed by preallocated zeros:
   *
   *   length (7, little-endian) | 0, or 0x80 + padding length (1) | WalRecord | padding to a multiple of 8
   */
  private static final long LENGTH_MASK = (1L << 56) - 1;
  private static final int RECORD_BYTES_MAX = 1 << 30;
  private static final int SECTOR_BYTES = 512;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final byte[] ZEROS = new byte[BUFFER_BYTES];
  private static final int CRC32C_POLYNOMIAL = 0x82f63b78;

  private final Path file;
  private final long size;
  private final DataInputStream in;
  private final CRC32C crc;
  private final boolean isFirst;

  /** The end of the last valid frame. */
  private long offset;

  private SegmentReader(Path file, InputStream in, CRC32C crc, boolean isFirst) throws IOException {
    this.file = file;
    this.size = Files.size(file);
    this.in = new DataInputStream(new BufferedInputStream(in, BUFFER_BYTES));
    this.crc = crc;
    this.isFirst = isFirst;
  }

  /** Reads consecutive segments. Ignores a write at the end of the last one that a crash has interrupted. */
  static void read(List<Path> segments, Receiver<WalRecord> receiver) throws IOException {
    CRC32C crc = new CRC32C();
    for (int i = 0; i < segments.size(); i++) {
      try (InputStream in = Files.newInputStream(segments.get(i))) {
        new SegmentReader(segments.get(i), in, crc, i == 0)
            .readAll(receiver, i == segments.size() - 1);
      }
    }
  }

  private void readAll(Receiver<WalRecord> receiver, boolean isLast) throws IOException {
    for (WalRecord record = next(); record != null; record = next()) {
      try {
        receiver.accept(record);
      } catch (InvalidProtocolBufferException e) {
        throw damaged("the preceding record can't be decoded");
      }
    }
    // Only the end of the last segment may be torn. etcd flushes a segment's first records before
    // it names the file, and trims the file before it begins the next.
    if (offset == 0 || (isLast ? isFlushedLater() : offset < size)) {
      throw damaged("a record that was flushed is incomplete");
    }
  }

  /** Returns null at the end of the file, and at a frame that was written partly or not at all. */
  private @Nullable WalRecord next() throws IOException {
    long remaining = size - offset - Long.BYTES;
    long header = remaining < 0 ? 0 : Long.reverseBytes(in.readLong());
    if (header == 0) {
      return null;
    }
    if (!isHeader(header)) {
      throw damaged("invalid record length");
    }
    int length = (int) header;
    if (length + padding(length) > remaining) {
      return null;
    }
    byte[] frame = new byte[length + padding(length)];
    in.readFully(frame);
    WalRecord record = verify(UnsafeByteOperations.unsafeWrap(frame, 0, length));
    if (record != null) {
      offset += Long.BYTES + frame.length;
    } else if (!hasBlankSector(frame)) {
      throw damaged("checksum mismatch");
    }
    return record;
  }

  private static boolean isHeader(long header) {
    long length = header & LENGTH_MASK;
    int padding = padding((int) length);
    return length > 0
        && length <= RECORD_BYTES_MAX
        && header >>> 56 == (padding == 0 ? 0 : 0x80 + padding);
  }

  private static int padding(int length) {
    return -length & 7;
  }

  private @Nullable WalRecord verify(ByteString bytes) {
    WalRecord record;
    try {
      record = Payloads.parse(WalRecord.parser(), bytes);
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
    if ((record.getType() == WalRecord.Type.CHECKSUM) != (offset == 0)) {
      return null;
    }
    if (isFirst && offset == 0) {
      crc.update(bytesWithChecksum(record.getCrc()));
    }
    crc.update(record.getData().asReadOnlyByteBuffer());
    return (int) crc.getValue() == record.getCrc() ? record : null;
  }

  /**
   * Returns four bytes whose CRC-32C is the given checksum, by running the CRC backwards. They seed a {@link CRC32C}, which
   * accepts no initial value.
   */
  private static ByteBuffer bytesWithChecksum(int checksum) {
    int register = ~checksum;
    for (int bit = 0; bit < Integer.SIZE; bit++) {
      register = register < 0 ? ((register ^ CRC32C_POLYNOMIAL) << 1) | 1 : register << 1;
    }
    return ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN).putInt(0, ~register);
  }

  /** Returns whether the frame's share of any sector contains only zeros, as after a torn write. */
  private boolean hasBlankSector(byte[] frame) {
    int intoSector = (int) ((offset + Long.BYTES) % SECTOR_BYTES);
    for (int from = -intoSector; from < frame.length; from += SECTOR_BYTES) {
      if (isBlank(frame, Math.max(0, from), Math.min(frame.length, from + SECTOR_BYTES))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isBlank(byte[] bytes, int from, int to) {
    return Arrays.equals(bytes, from, to, ZEROS, 0, to - from);
  }

  /**
   * Searches the rest of the file for proof that the incomplete frame isn't a torn write. etcd writes entries, then the
   * hard state, and flushes both before it continues. Any frame after such a pair therefore proves a flush.
   */
  private boolean isFlushedLater() throws IOException {
    boolean hasEntry = false;
    boolean hasPair = false;
    try (InputStream rest = Files.newInputStream(file)) {
      rest.skipNBytes(offset);
      ByteBuffer block = ByteBuffer.allocate(BUFFER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      long previous = 0;
      int length;
      while ((length = rest.readNBytes(block.array(), 0, BUFFER_BYTES)) > 0) {
        block
            .clear()
            .limit(isBlank(block.array(), 0, length) ? Math.min(length, Long.BYTES) : length);
        while (block.remaining() >= Long.BYTES) {
          long word = block.getLong();
          // A record begins with the tag of its type, the type, and the tag of its checksum.
          if ((word & RECORD_TAGS_MASK) == RECORD_TAGS && isHeader(previous)) {
            if (hasPair) {
              return true;
            }
            byte type = (byte) (word >> 8);
            hasEntry |= type == WalRecord.Type.ENTRY_VALUE;
            hasPair = hasEntry && type == WalRecord.Type.HARD_STATE_VALUE;
          }
          previous = word;
        }
      }
    }
    return false;
  }

  private WalException damaged(String problem) {
    return new WalException(file, "is damaged at offset " + offset + ": " + problem);
  }
}
