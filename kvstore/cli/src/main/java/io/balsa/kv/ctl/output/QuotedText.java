package io.balsa.kv.ctl.output;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.UserText;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Text in double quotes, with the escape sequences of Go. The format "fields" and transactions use it. Stateless. */
public final class QuotedText {
  /** A text in double quotes. */
  public static final String PATTERN = "\"(?:[^\"\\\\]|\\\\.)*\"";

  private static final Pattern WORD = Pattern.compile(PATTERN + "|'[^']*'|\\S+");
  private static final Pattern ESCAPE =
      Pattern.compile(
          "\\\\(?:x(\\p{XDigit}{2})|u(\\p{XDigit}{4})|U(\\p{XDigit}{8})|([0-7]{3})|(.))");
  private static final String LETTERS = "abfnrtv\\\"'";
  private static final String MEANINGS = "\u0007\b\f\n\r\t\u000b\\\"'";
  private static final int HEX = 16;
  private static final int OCTAL = 8;

  private QuotedText() {}

  public static String quote(ByteString bytes) {
    return quote(ByteText.decode(bytes));
  }

  public static String quote(String text) {
    return '"' + UserText.exact(text) + '"';
  }

  /** Splits a line into words, which may be in single or double quotes. */
  public static List<String> words(String line) {
    List<String> words = new ArrayList<>();
    Matcher word = WORD.matcher(line);
    while (word.find()) {
      String text = word.group();
      boolean isSingleQuoted = text.length() > 1 && text.startsWith("'") && text.endsWith("'");
      boolean isQuoted = text.length() > 1 && text.startsWith("\"") && text.endsWith("\"");
      words.add(
          isSingleQuoted ? text.substring(1, text.length() - 1) : isQuoted ? unquote(text) : text);
    }
    return words;
  }

  /** @throws CtlException if the text contains an unknown escape sequence */
  public static String unquote(String quoted) {
    String text = quoted.substring(1, quoted.length() - 1);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Matcher escape = ESCAPE.matcher(text);
    int end = 0;
    while (escape.find()) {
      bytes.writeBytes(ByteText.encode(text.substring(end, escape.start())).toByteArray());
      bytes.writeBytes(meaning(escape));
      end = escape.end();
    }
    bytes.writeBytes(ByteText.encode(text.substring(end)).toByteArray());
    return ByteText.decode(bytes.toByteArray());
  }

  private static byte[] meaning(Matcher escape) {
    if (escape.group(1) != null) {
      return new byte[] {(byte) Integer.parseInt(escape.group(1), HEX)};
    }
    if (escape.group(4) != null) {
      return new byte[] {(byte) Integer.parseInt(escape.group(4), OCTAL)};
    }
    String codePoint = escape.group(2) == null ? escape.group(3) : escape.group(2);
    if (codePoint != null) {
      long value = Long.parseLong(codePoint, HEX);
      if (value <= Character.MAX_CODE_POINT) {
        return Character.toString((int) value).getBytes(StandardCharsets.UTF_8);
      }
    } else {
      int letter = LETTERS.indexOf(escape.group(5));
      if (letter >= 0) {
        return new byte[] {(byte) MEANINGS.charAt(letter)};
      }
    }
    throw new CtlException(
        CtlException.INVALID_INPUT,
        "unknown escape sequence " + escape.group() + " in a quoted text");
  }
}
