package io.balsa.raft.objects;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Prepares JSON for Jackson's parser: decodes UTF-8, and replaces each escaped surrogate with the char itself. The meaning stays the same.
 *
 * <p>A string that was cut in the middle of an emoji ends with an unpaired surrogate. Jackson writes it as an escape, but not all its
 * versions read that escape in the key of a map. Since applications choose the version, their hosts could disagree about a command, or be
 * unable to read their snapshot after an upgrade. All versions accept the char itself.
 */
final class JsonText extends Reader {
  private static final String ESCAPE_PREFIX = "\\u";
  private static final int ESCAPE_CHARS = ESCAPE_PREFIX.length() + 4;
  private static final Pattern ESCAPED_SURROGATE =
      Pattern.compile("\\\\u[dD][89a-fA-F]\\p{XDigit}{2}");

  private final Reader source;
  private final CharBuffer buffer = CharBuffer.allocate(1024).flip();

  /** Whether the previous char was a backslash that escapes the next one. */
  private boolean inEscape;

  private JsonText(Reader source) {
    this.source = source;
  }

  /** Returns a reader that throws an exception at invalid UTF-8. */
  static Reader of(InputStream utf8) {
    return new JsonText(new InputStreamReader(utf8, StandardCharsets.UTF_8.newDecoder()));
  }

  /** @throws IOException if the bytes aren't valid UTF-8 */
  static String of(ByteBuffer utf8) throws IOException {
    return of(StandardCharsets.UTF_8.newDecoder().decode(utf8).toString());
  }

  static String of(String json) {
    if (!json.contains(ESCAPE_PREFIX)) {
      return json;
    }
    StringWriter text = new StringWriter(json.length());
    try {
      new JsonText(new StringReader(json)).transferTo(text);
    } catch (IOException e) {
      throw new AssertionError("a string can always be read", e);
    }
    return text.toString();
  }

  @Override
  public int read(char[] target, int offset, int length) throws IOException {
    int count = 0;
    while (count < length && fill(1)) {
      target[offset + count++] = next();
    }
    return count == 0 && length > 0 ? -1 : count;
  }

  private char next() throws IOException {
    boolean startsEscape = !inEscape && buffer.charAt(0) == '\\';
    if (startsEscape && fill(ESCAPE_CHARS) && ESCAPED_SURROGATE.matcher(buffer).lookingAt()) {
      char surrogate = (char) HexFormat.fromHexDigits(buffer, ESCAPE_PREFIX.length(), ESCAPE_CHARS);
      buffer.position(buffer.position() + ESCAPE_CHARS);
      return surrogate;
    }
    inEscape = startsEscape;
    return buffer.get();
  }

  /** Reads until the buffer has this many chars. Returns false if the source ends first. */
  private boolean fill(int chars) throws IOException {
    while (buffer.remaining() < chars) {
      int count = source.read(buffer.compact());
      buffer.flip();
      if (count < 0) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
