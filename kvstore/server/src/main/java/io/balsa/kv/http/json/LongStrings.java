package io.balsa.kv.http.json;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Decodes long JSON strings in place. Gson would need several times their size, which a small heap lacks. Stateless. */
final class LongStrings {
  /** The size in bytes above which a string is long. It must then be ASCII, so that a character takes one byte. */
  static final int SHORT_BYTES_MAX = 64 << 10;

  private static final String ESCAPES = "\"\\/bfnrt";
  private static final String ESCAPED = "\"\\/\b\f\n\r\t";

  private LongStrings() {}

  /**
   * Overwrites a string with its characters, and returns them.
   *
   * @param start the position after the opening quote
   * @param end the position of the closing quote
   */
  static ByteBuffer unescape(byte[] json, int start, int end) throws IOException {
    int written = start;
    for (int at = start; at < end; at++) {
      int next = json[at] & 0xff;
      if (next < ' ') {
        throw new IOException("a string contains an unescaped control character");
      } else if (next == '\\' && json[at + 1] == 'u') {
        next = hex(json, at + 2);
        at += 5;
      } else if (next == '\\') {
        next = ESCAPED.charAt(requireValid(ESCAPES.indexOf(json[++at])));
      }
      if (next > Byte.MAX_VALUE) {
        throw new IOException("a string of more than 64 KiB must be ASCII");
      }
      json[written++] = (byte) next;
    }
    return ByteBuffer.wrap(json, start, written - start);
  }

  /** Parses the four hexadecimal digits of a Unicode escape. Never reads beyond the closing quote, which isn't a digit. */
  private static int hex(byte[] json, int start) throws IOException {
    int value = 0;
    for (int at = start; at < start + 4; at++) {
      value = 16 * value + requireValid(Character.digit(json[at], 16));
    }
    return value;
  }

  private static int requireValid(int index) throws IOException {
    if (index < 0) {
      throw new IOException("a string contains an invalid escape sequence");
    }
    return index;
  }
}
