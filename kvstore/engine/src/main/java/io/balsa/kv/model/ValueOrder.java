package io.balsa.kv.model;

import com.google.protobuf.ByteString;

/** The order of values: lexicographic, by unsigned bytes. Unlike protobuf's comparator, it is fast for long values. */
public final class ValueOrder {
  /** Most values differ within this many bytes, which are compared without allocating buffers. */
  private static final int PREFIX_BYTES = 8;

  private ValueOrder() {}

  /** Returns a negative number if {@code a} precedes {@code b}, zero if they are equal, and else a positive number. */
  public static int compare(ByteString a, ByteString b) {
    int common = Math.min(a.size(), b.size());
    int at = 0;
    while (at < common && at < PREFIX_BYTES && a.byteAt(at) == b.byteAt(at)) {
      at++;
    }
    if (at == PREFIX_BYTES) {
      at = a.asReadOnlyByteBuffer().mismatch(b.asReadOnlyByteBuffer());
    }
    return at < 0 || at == common
        ? Integer.compare(a.size(), b.size())
        : Byte.compareUnsigned(a.byteAt(at), b.byteAt(at));
  }
}
