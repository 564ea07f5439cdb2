package io.balsa.kv.model;

import java.util.Locale;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;

/**
 * Keeps a text that users choose, such as a key or a name, from acting on a terminal, a log or a shell. The escape sequences are those
 * of Go. A lone surrogate from U+DC80 to U+DCFF stands for a byte that isn't valid UTF-8. Stateless.
 */
public final class UserText {
  private static final String LETTERS = "abfnrtv\\\"";
  private static final String MEANINGS = "\u0007\b\f\n\r\t\u000b\\\"";
  private static final Pattern SHELL_WORD = Pattern.compile("[\\w@%+:,./-][\\w@%+=:,./-]*");

  private UserText() {}

  /** Escapes line breaks, control characters and invisible ones, such as bidirectional overrides. Idempotent. */
  public static String line(String text) {
    return replace(text, c -> !isPrintable(c), UserText::sequence);
  }

  /** Like {@link #line}, but keeps line feeds and tabs. It is for our own text, in which each name has gone through {@link #line}. */
  public static String lines(String text) {
    return replace(text, c -> !isPrintable(c) && c != '\n' && c != '\t', UserText::sequence);
  }

  /** Like {@link #line}, but also escapes backslashes and double quotes, so that different texts stay different. */
  public static String exact(String text) {
    return replace(text, c -> !isPrintable(c) || c == '\\' || c == '"', UserText::sequence);
  }

  /** Returns equivalent JSON, in which the characters that {@link #line} escapes have JSON's escape sequences. */
  public static String json(String compact) {
    return replace(
        compact,
        c -> !isPrintable(c),
        c ->
            Character.toString(c)
                .chars()
                .mapToObj(unit -> String.format(Locale.ROOT, "\\u%04x", unit))
                .reduce("", String::concat));
  }

  /** Returns a text as one word for a POSIX shell, for a command that people paste. */
  public static String shellWord(Object value) {
    String text = value.toString();
    if (SHELL_WORD.matcher(text).matches()) {
      return text;
    }
    return text.codePoints().allMatch(UserText::isPrintable)
        ? "'" + text.replace("'", "'\\''") + "'"
        : "$'" + exact(text).replace("'", "\\'") + "'";
  }

  private static String replace(String text, IntPredicate isSpecial, IntFunction<String> escape) {
    if (text.codePoints().noneMatch(isSpecial)) {
      return text;
    }
    StringBuilder result = new StringBuilder();
    text.codePoints()
        .forEach(c -> result.append(isSpecial.test(c) ? escape.apply(c) : Character.toString(c)));
    return result.toString();
  }

  private static String sequence(int c) {
    int letter = MEANINGS.indexOf(c);
    if (letter >= 0) {
      return "\\" + LETTERS.charAt(letter);
    } else if (c < 0x80 || (c >= 0xdc80 && c <= 0xdcff)) {
      return String.format(Locale.ROOT, "\\x%02x", c & 0xff);
    }
    return String.format(Locale.ROOT, c <= 0xffff ? "\\u%04x" : "\\U%08x", c);
  }

  private static boolean isPrintable(int c) {
    return switch (Character.getType(c)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.PRIVATE_USE,
          Character.UNASSIGNED,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      case Character.SPACE_SEPARATOR -> c == ' ';
      default -> true;
    };
  }
}
