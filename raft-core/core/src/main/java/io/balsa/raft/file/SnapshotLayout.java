package io.balsa.raft.file;

import io.balsa.raft.file.format.MetaLayout;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The format of a snapshot file. Exception messages don't contain the file name; callers must prepend it. */
final class SnapshotLayout {
  /*
   * A file consists of a header, any number of chunks, and a trailer. Numbers are big-endian.
   *
   *   header   0         8         12        20        28        32          32+n      36+n
   *            +---------+---------+---------+---------+---------+-----------+---------+
   *            | magic   | version | store   | group   | n       | meta, n B | header  |
   *            | 8       | 4       | id 8    | 8       | 4       |           | CRC 4   |
   *            +---------+---------+---------+---------+---------+-----------+---------+
   *
   *   meta     see MetaLayout
   *
   *   chunk    +---------+---------------+---------+
   *            | size 4  | bytes         | CRC 4   |     1 ≤ size ≤ 65536
   *            +---------+---------------+---------+
   *
   *   trailer  +---------+---------------+---------------+---------+
   *            | 0    4  | chunks      8 | bytes       8 | CRC 4   |
   *            +---------+---------------+---------------+---------+
   *
   * All checksums are CRC-32C. The checksum of the header covers all previous bytes. The checksum of a chunk covers the
   * header's checksum, the chunk's number (0, 1, 2 …), its size and its bytes. The checksum of the trailer is computed
   * as if the trailer were another chunk. These checksums reveal chunks that are corrupt, moved, repeated, missing, or
   * from another file. A truncated file has no valid trailer.
   *
   * Every later version must keep the header's fields and its checksum, and may change only the meta and what follows. A reader
   * believes another version only if this checksum matches, because damage needs a repair and another version forbids one.
   *
   * The file size follows from the counts in the trailer, so truncation is detected without reading the whole file.
   */

  static final int VERSION = 3;

  static final int CHUNK_BYTES_MAX = 64 * 1024;
  static final int CHUNK_OVERHEAD_BYTES = 8;
  static final int TRAILER_BYTES = 24;

  /** The ASCII text "BALSASNP". */
  private static final long MAGIC = 0x42414c5341534e50L;

  /** The ASCII text "BALSASNF": the content is the manifest of {@link ReceivedFiles}. */
  private static final long MANIFEST_MAGIC = 0x42414c5341534e46L;

  private static final int FIXED_HEADER_BYTES = 32;
  private static final int META_BYTES_MAX = 4 * 1024 * 1024;

  private SnapshotLayout() {}

  record Header(
      long storeId, GroupId group, SnapshotMeta meta, boolean isManifest, int sizeBytes, int crc) {}

  record Trailer(long chunks, long bytes) {
    long fileSize(Header header) {
      return header.sizeBytes() + bytes + chunks * CHUNK_OVERHEAD_BYTES + TRAILER_BYTES;
    }
  }

  static byte[] encodeHeader(long storeId, GroupId group, SnapshotMeta meta, boolean isManifest) {
    byte[] encodedMeta = MetaLayout.encode(meta).toByteArray();
    ByteBuffer header = ByteBuffer.allocate(FIXED_HEADER_BYTES + encodedMeta.length + 4);
    header
        .putLong(isManifest ? MANIFEST_MAGIC : MAGIC)
        .putInt(VERSION)
        .putLong(storeId)
        .putLong(group.value());
    header.putInt(encodedMeta.length).put(encodedMeta);
    header.putInt(crcOf(header.array(), header.position()));
    return header.array();
  }

  /** Reads a header, but nothing after it. */
  static Header readHeader(DataInputStream in) throws IOException {
    ByteBuffer fixed = ByteBuffer.wrap(readExactly(in, FIXED_HEADER_BYTES, "its header"));
    long magic = fixed.getLong();
    if (magic != MAGIC && magic != MANIFEST_MAGIC) {
      throw damaged("isn't a snapshot, or is damaged at offset 0: it doesn't start with BALSASNP");
    }
    int version = fixed.getInt();
    long storeId = fixed.getLong();
    long group = fixed.getLong();
    int metaBytes = fixed.getInt();
    if (metaBytes < 0 || metaBytes > META_BYTES_MAX) {
      throw damaged("has a damaged header: invalid metadata size " + metaBytes);
    }
    byte[] rest = readExactly(in, metaBytes + 4, "its header");
    CRC32C crc = new CRC32C();
    crc.update(fixed.array());
    crc.update(rest, 0, metaBytes);
    int stored = ByteBuffer.wrap(rest).getInt(metaBytes);
    if (stored != (int) crc.getValue()) {
      throw damaged("has a damaged header: checksum mismatch");
    }
    try {
      UnsupportedFormatException.check("it", "format", version, VERSION);
    } catch (UnsupportedFormatException e) {
      throw new IOException("can't be read: " + e.getMessage(), e);
    }
    SnapshotMeta meta = decodeMeta(rest, metaBytes);
    return new Header(
        storeId,
        GroupId.of(group),
        meta,
        magic == MANIFEST_MAGIC,
        fixed.capacity() + rest.length,
        stored);
  }

  static int chunkCrc(int headerCrc, long number, byte[] chunk, int size) {
    ByteBuffer prefix = ByteBuffer.allocate(16).putInt(headerCrc).putLong(number).putInt(size);
    CRC32C crc = new CRC32C();
    crc.update(prefix.flip());
    crc.update(chunk, 0, size);
    return (int) crc.getValue();
  }

  static byte[] encodeTrailer(int headerCrc, Trailer trailer) {
    ByteBuffer encoded = ByteBuffer.allocate(TRAILER_BYTES);
    encoded.putInt(0).putLong(trailer.chunks()).putLong(trailer.bytes());
    return encoded.putInt(trailerCrc(headerCrc, trailer)).array();
  }

  /** Decodes the rest of a trailer after {@link #sizeIn} has read its leading zeros. */
  static Trailer decodeTrailer(int headerCrc, byte[] encoded) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    Trailer trailer = new Trailer(in.getLong(), in.getLong());
    if (in.getInt() != trailerCrc(headerCrc, trailer)) {
      throw damaged("has no valid trailer: it is truncated or damaged");
    }
    return trailer;
  }

  /** Reads the size of the next chunk; 0 marks the trailer. */
  static int sizeIn(DataInputStream in) throws IOException {
    return ByteBuffer.wrap(readExactly(in, 4, "a chunk")).getInt();
  }

  /** Reads exactly {@code size} bytes. The caller must first check {@code size} against a limit. */
  static byte[] readExactly(DataInputStream in, int size, String part) throws IOException {
    byte[] bytes = in.readNBytes(size);
    if (bytes.length < size) {
      throw damaged("ends within " + part);
    }
    return bytes;
  }

  private static int trailerCrc(int headerCrc, Trailer trailer) {
    byte[] counts =
        ByteBuffer.allocate(16).putLong(trailer.chunks()).putLong(trailer.bytes()).array();
    return chunkCrc(headerCrc, trailer.chunks(), counts, counts.length);
  }

  private static int crcOf(byte[] bytes, int size) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, size);
    return (int) crc.getValue();
  }

  private static SnapshotMeta decodeMeta(byte[] encoded, int size) throws IOException {
    try {
      return MetaLayout.read(ByteBuffer.wrap(encoded, 0, size), ByteBuffer::remaining);
    } catch (RuntimeException e) {
      throw damaged("has invalid metadata: " + e.getMessage());
    }
  }

  static IOException damaged(String message) {
    return new IOException(message, new DataCorruptionException(message));
  }
}
