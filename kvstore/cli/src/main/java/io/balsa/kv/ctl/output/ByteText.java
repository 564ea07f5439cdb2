package io.balsa.kv.ctl.output;

import com.google.protobuf.ByteString;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/**
 * Strings that can contain any bytes. Valid UTF-8 is decoded as usual, and each other byte becomes a lone surrogate from
 * U+DC80 to U+DCFF, as Python does it. Encoding the string returns the same bytes. Stateless.
 */
public final class ByteText {
  private static final char ESCAPE = 0xdc00;
  private static final int UTF8_BYTES_MAX = 3;

  private ByteText() {}

  public static String decode(byte[] bytes) {
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(bytes.length);
    CoderResult result = decoder.decode(in, out, true);
    while (result.isMalformed()) {
      for (int i = 0; i < result.length(); i++) {
        out.put((char) (ESCAPE | (in.get() & 0xff)));
      }
      result = decoder.decode(in, out, true);
    }
    return out.flip().toString();
  }

  public static String decode(ByteString bytes) {
    return decode(bytes.toByteArray());
  }

  public static ByteString encode(String text) {
    ByteBuffer bytes = encode(CharBuffer.wrap(text));
    return ByteString.copyFrom(bytes);
  }

  private static ByteBuffer encode(CharBuffer in) {
    CharsetEncoder encoder = StandardCharsets.UTF_8.newEncoder();
    ByteBuffer out = ByteBuffer.allocate(UTF8_BYTES_MAX * in.remaining());
    CoderResult result = encoder.encode(in, out, true);
    while (result.isMalformed()) {
      for (int i = 0; i < result.length(); i++) {
        char escaped = in.get();
        out.put(isEscaped(escaped) ? (byte) escaped : (byte) '?');
      }
      result = encoder.encode(in, out, true);
    }
    return out.flip();
  }

  /** Returns whether a code point stands for a byte that isn't part of valid UTF-8. */
  private static boolean isEscaped(int codePoint) {
    return codePoint >= ESCAPE + 0x80 && codePoint <= ESCAPE + 0xff;
  }

  /** Returns a writer that writes the original bytes. It buffers them until it is flushed. */
  public static Writer writer(OutputStream stream) {
    OutputStream buffer = new BufferedOutputStream(stream);
    return new Writer() {
      @Override
      public void write(char[] text, int offset, int length) throws IOException {
        ByteBuffer bytes = encode(CharBuffer.wrap(text, offset, length));
        buffer.write(bytes.array(), 0, bytes.limit());
      }

      @Override
      public void flush() throws IOException {
        buffer.flush();
      }

      @Override
      public void close() throws IOException {
        buffer.close();
      }
    };
  }
}
