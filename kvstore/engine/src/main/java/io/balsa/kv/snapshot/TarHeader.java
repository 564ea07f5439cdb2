package io.balsa.kv.snapshot;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Reads and writes the header block of a file in a POSIX (ustar) tar archive. */
final class TarHeader {
  static final int BLOCK_BYTES = 512;

  /** The largest file size that eleven octal digits can represent. */
  static final long FILE_BYTES_MAX = (1L << 33) - 1;

  private static final int NAME_BYTES_MAX = 99;
  private static final int CHECKSUM_AT = 148;
  private static final int CHECKSUM_BYTES = 8;

  private TarHeader() {}

  /** @throws IllegalArgumentException if the name or the size doesn't fit into the header */
  static byte[] of(String name, long bytes) {
    if (name.length() > NAME_BYTES_MAX || bytes < 0 || bytes > FILE_BYTES_MAX) {
      throw new IllegalArgumentException(
          "the tar format doesn't support the file " + name + " of " + bytes + " bytes");
    }
    byte[] block = new byte[BLOCK_BYTES];
    write(block, 0, name);
    write(block, 100, "0000600\0");
    write(block, 108, "0000000\0");
    write(block, 116, "0000000\0");
    write(block, 124, String.format("%011o\0", bytes));
    write(block, 136, "00000000000\0");
    write(block, CHECKSUM_AT, " ".repeat(CHECKSUM_BYTES));
    write(block, 156, "0");
    write(block, 257, "ustar\00000");
    write(block, CHECKSUM_AT, String.format("%06o\0 ", sum(block)));
    return block;
  }

  /** Returns the size of a file in the archive, including header and padding. */
  static long entryBytes(long bytes) {
    return BLOCK_BYTES + bytes + padding(bytes);
  }

  record Fields(String name, long bytes) {}

  /** Parses a header. Throws an {@link IllegalArgumentException} if {@link #of} didn't create the header. */
  static Fields read(byte[] block) {
    String name = text(block, 0, NAME_BYTES_MAX + 1);
    long bytes;
    try {
      bytes = Long.parseLong(text(block, 124, 12), 8);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("invalid file header", e);
    }
    if (name.isEmpty() || !Arrays.equals(block, of(name, bytes))) {
      throw new IllegalArgumentException("invalid file header");
    }
    return new Fields(name, bytes);
  }

  private static String text(byte[] block, int at, int bytes) {
    int end = at;
    while (end < at + bytes && block[end] != 0) {
      end++;
    }
    return new String(block, at, end - at, StandardCharsets.US_ASCII);
  }

  /** Returns the number of zero bytes after a file of this size. */
  static int padding(long bytes) {
    return (int) (-bytes & (BLOCK_BYTES - 1));
  }

  /** Computes the header's checksum. The checksum field must contain spaces during the computation. */
  private static int sum(byte[] block) {
    int sum = 0;
    for (byte b : block) {
      sum += b & 0xff;
    }
    return sum;
  }

  private static void write(byte[] block, int at, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
    System.arraycopy(bytes, 0, block, at, bytes.length);
  }
}
