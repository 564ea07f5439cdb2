package io.balsa.raft.fileset;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.StreamCorruptedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/** The names and sizes of a snapshot's files, with which its stream begins. Immutable. */
public record FileTable(List<Part> parts) {
  /*
   *   +-----------+-----------+-----------------------+------------+------------------------+
   *   | magic (8) | files (4) | name (UTF) | size (8) | CRC32C (4) | bytes ... | CRC32C (4) |
   *   +-----------+-----------+-----------------------+------------+------------------------+
   *                             per file, by name       of the table  per file
   *
   * The table comes first, so that a receiver knows at once which files of an interrupted transfer it still needs.
   */
  private static final long MAGIC = 0x42414c5341465332L; // "BALSAFS2"
  private static final int VERSION = 2; // the last character of MAGIC
  private static final int FILES_MAX = 1_000_000;

  /** The maximum size of one file, which keeps the sum of all sizes from overflowing. */
  private static final long FILE_BYTES_MAX = 1L << 43;

  /** The permitted file names. Excludes path separators and {@code ..}, so that a snapshot can't write to other directories. */
  public static final Pattern NAME = Pattern.compile("\\w[\\w.-]{0,200}");

  /** The largest read or write of a file. The JDK keeps a direct buffer of this size for each thread. */
  static final int IO_BYTES_MAX = 1 << 16;

  /** One file. */
  public record Part(String name, long size) {
    long streamBytes() {
      return size + Integer.BYTES;
    }
  }

  public FileTable {
    parts = parts.stream().sorted(Comparator.comparing(Part::name)).toList();
  }

  /**
   * Reads a table, but nothing after it.
   *
   * @throws UnsupportedFormatException if another version of Balsa wrote the snapshot
   */
  public static FileTable read(InputStream source) throws IOException {
    long magic = new DataInputStream(source).readLong();
    if (magic != MAGIC) {
      int version = Character.digit((int) magic & 0xff, 10);
      // If the table's checksum matches with the present version, only the digit is damaged.
      if ((magic >>> Byte.SIZE) == (MAGIC >>> Byte.SIZE) && version > 0 && !isTable(source)) {
        UnsupportedFormatException.check("the snapshot", "file format", version, VERSION);
      }
      check(false, "not a snapshot of files");
    }
    return readAfterMagic(source);
  }

  private static boolean isTable(InputStream afterMagic) {
    try {
      var _ = readAfterMagic(afterMagic);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static FileTable readAfterMagic(InputStream source) throws IOException {
    CRC32C crc = new CRC32C();
    Bytes.ofLong(MAGIC).update(crc);
    DataInputStream in = new DataInputStream(new CheckedInputStream(source, crc));
    int files = in.readInt();
    check(files >= 0 && files <= FILES_MAX, "invalid number of files " + files);
    List<Part> parts = new ArrayList<>();
    String previous = "";
    for (int i = 0; i < files; i++) {
      Part part = new Part(in.readUTF(), in.readLong());
      check(
          NAME.matcher(part.name()).matches() && part.name().compareTo(previous) > 0,
          "invalid file name");
      check(
          part.size() >= 0 && part.size() <= FILE_BYTES_MAX,
          part.name() + " has the invalid size " + part.size());
      parts.add(part);
      previous = part.name();
    }
    check((int) crc.getValue() == in.readInt(), "checksum mismatch in the list of files");
    return new FileTable(parts);
  }

  /**
   * Parses the table from the first bytes of a snapshot. Returns empty unless {@code head} contains a whole table, and the
   * snapshot ends with the listed files.
   *
   * @throws StorageException.Retryable if the table is damaged. Restoring such a snapshot would stop its healthy receiver
   */
  public static Optional<FileTable> find(Bytes head, long streamBytes) {
    if (head.size() < Long.BYTES || head.getLong(0) != MAGIC) {
      return Optional.empty();
    }
    try {
      return Optional.of(read(new ByteArrayInputStream(head.toByteArray())))
          .filter(table -> table.streamBytes() == streamBytes);
    } catch (EOFException longerThanHead) {
      return Optional.empty();
    } catch (IOException e) {
      throw new StorageException.Retryable(String.valueOf(e.getMessage()), e);
    }
  }

  public byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(encodedBytes()).putLong(MAGIC).putInt(parts.size());
    for (Part part : parts) {
      out.putShort((short) part.name().length())
          .put(part.name().getBytes(StandardCharsets.US_ASCII))
          .putLong(part.size());
    }
    CRC32C crc = new CRC32C();
    crc.update(out.array(), 0, out.position());
    return out.putInt((int) crc.getValue()).array();
  }

  public int encodedBytes() {
    return Long.BYTES
        + 2 * Integer.BYTES
        + parts.stream().mapToInt(part -> Short.BYTES + part.name().length() + Long.BYTES).sum();
  }

  /** Returns the size of the whole stream. */
  public long streamBytes() {
    return encodedBytes() + parts.stream().mapToLong(Part::streamBytes).sum();
  }

  static void check(boolean condition, String damage) throws IOException {
    if (!condition) {
      throw new StreamCorruptedException("the snapshot is damaged: " + damage);
    }
  }
}
