package io.balsa.raft.server.locks;

import com.google.protobuf.ByteString;

/** Encodes the names of a holder's host and thread, which are stored with each of its locks. */
public final class OriginText {
  private static final int BYTES_MAX = 96;

  private OriginText() {}

  public static ByteString encode(String text) {
    return shorten(ByteString.copyFromUtf8(text));
  }

  static String decode(ByteString bytes) {
    return shorten(bytes).toStringUtf8();
  }

  /** Keeps the end, which has the number of a pod or thread. */
  static ByteString shorten(ByteString bytes) {
    return bytes.size() <= BYTES_MAX
        ? bytes
        : ByteString.copyFrom(bytes.substring(bytes.size() - BYTES_MAX).toByteArray());
  }
}
