package io.balsa.raft.model;

import java.io.DataOutput;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import java.util.zip.Checksum;

/**
 * An immutable sequence of bytes, often a slice of a larger array. Sequences are ordered lexicographically by unsigned
 * byte. {@link #wrap} shares the caller's array, which must not be modified afterwards. {@link #copyOf} copies it.
 */
public final class Bytes implements Comparable<Bytes> {
  /** No bytes. */
  public static final Bytes EMPTY = new Bytes(new byte[0], 0, 0);

  /** Reports an attempt to read bytes outside a sequence. */
  public static final class OutOfBoundsException extends IndexOutOfBoundsException {
    private static final long serialVersionUID = 1L;

    private OutOfBoundsException(long fromIndex, long toIndex, int size) {
      super("can't read the bytes from " + fromIndex + " to " + toIndex + " of " + size);
    }
  }

  /** Reads a part of an array, which it must not modify. */
  @FunctionalInterface
  public interface ArrayReader<T, E extends Exception> {
    T read(byte[] array, int offset, int size) throws E;
  }

  private final byte[] array;
  private final int offset;
  private final int size;

  private Bytes(byte[] array, int offset, int size) {
    this.array = array;
    this.offset = offset;
    this.size = size;
  }

  /** Wraps the array without copying it. The caller must not modify the array afterwards. */
  public static Bytes wrap(byte[] array) {
    return array.length == 0 ? EMPTY : new Bytes(array, 0, array.length);
  }

  /** Returns a part of the array without copying it. Don't change the array afterwards. */
  public static Bytes wrap(byte[] array, int offset, int size) {
    Objects.checkFromIndexSize(offset, size, array.length);
    return size == 0 ? EMPTY : new Bytes(array, offset, size);
  }

  /** Returns a copy of the array. */
  public static Bytes copyOf(byte[] array) {
    return wrap(array.clone());
  }

  /** Copies the buffer's remaining bytes and advances the buffer's position to its limit. */
  public static Bytes copyOf(ByteBuffer buffer) {
    byte[] copy = new byte[buffer.remaining()];
    buffer.get(copy);
    return wrap(copy);
  }

  /** Returns the text in UTF-8. */
  public static Bytes utf8(String text) {
    return wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the value as eight big-endian bytes. */
  public static Bytes ofLong(long value) {
    return wrap(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  /** Returns the number of bytes. */
  public int size() {
    return size;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /** @throws OutOfBoundsException if there is no such byte */
  public byte byteAt(int index) {
    checkBounds(index, index + 1L);
    return array[offset + index];
  }

  /** Reads eight big-endian bytes, starting at {@code index}. */
  public long getLong(int index) {
    checkBounds(index, (long) index + Long.BYTES);
    return ByteBuffer.wrap(array, offset + index, Long.BYTES).order(ByteOrder.BIG_ENDIAN).getLong();
  }

  /** Returns a view of the bytes from {@code fromIndex} (inclusive) to {@code toIndex} (exclusive). */
  public Bytes slice(int fromIndex, int toIndex) {
    checkBounds(fromIndex, toIndex);
    return wrap(array, offset + fromIndex, toIndex - fromIndex);
  }

  private void checkBounds(long fromIndex, long toIndex) {
    if (fromIndex < 0 || toIndex < fromIndex || toIndex > size) {
      throw new OutOfBoundsException(fromIndex, toIndex, size);
    }
  }

  /** Returns the bytes from the index to the end, without copying them. */
  public Bytes slice(int fromIndex) {
    return slice(fromIndex, size);
  }

  /** Returns a copy of the bytes. */
  public byte[] toByteArray() {
    return Arrays.copyOfRange(array, offset, offset + size);
  }

  /** Returns a read-only view of these bytes. */
  public ByteBuffer asByteBuffer() {
    return ByteBuffer.wrap(array, offset, size).slice().asReadOnlyBuffer();
  }

  /**
   * Passes these bytes to a parser without copying them, for example {@code command.readWith(Order.parser()::parseFrom)}
   * with protobuf. Parsers usually copy the read-only buffer of {@link #asByteBuffer}, because it hides its array.
   */
  public <T, E extends Exception> T readWith(ArrayReader<T, E> reader) throws E {
    return reader.read(array, offset, size);
  }

  public void writeTo(OutputStream out) throws IOException {
    out.write(array, offset, size);
  }

  public void writeTo(DataOutput out) throws IOException {
    out.write(array, offset, size);
  }

  public void writeTo(ByteBuffer out) {
    out.put(array, offset, size);
  }

  /** Adds all bytes to the checksum. */
  public void update(Checksum checksum) {
    checksum.update(array, offset, size);
  }

  public void copyTo(byte[] target, int targetOffset) {
    System.arraycopy(array, offset, target, targetOffset, size);
  }

  public boolean startsWith(Bytes prefix) {
    return size >= prefix.size && slice(0, prefix.size).equals(prefix);
  }

  /** Decodes the bytes as UTF-8. */
  public String toUtf8() {
    return new String(array, offset, size, StandardCharsets.UTF_8);
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(
        array, offset, offset + size, other.array, other.offset, other.offset + other.size);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes that
        && Arrays.equals(
            array, offset, offset + size, that.array, that.offset, that.offset + that.size);
  }

  @Override
  public int hashCode() {
    int hash = 1;
    for (int i = offset; i < offset + size; i++) {
      hash = 31 * hash + array[i];
    }
    return hash;
  }

  /** Returns printable ASCII as quoted text, and other content as hexadecimal digits. Long sequences are shortened. */
  @Override
  public String toString() {
    int shown = Math.min(size, 32);
    boolean printable = true;
    for (int i = 0; i < shown; i++) {
      byte b = array[offset + i];
      printable &= b >= ' ' && b < 127;
    }
    String more = shown < size ? "…(" + size + " B)" : "";
    if (printable) {
      return '"' + new String(array, offset, shown, StandardCharsets.US_ASCII) + '"' + more;
    }
    return "0x" + HexFormat.of().formatHex(array, offset, offset + shown) + more;
  }
}
