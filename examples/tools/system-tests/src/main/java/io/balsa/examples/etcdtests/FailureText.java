package io.balsa.examples.etcdtests;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Extracts the error from the output of a Go test. */
final class FailureText {
  private static final int LENGTH_MAX = 300;

  /** A panic, such as the one that Go raises after a timeout. */
  private static final Pattern PANIC = Pattern.compile("(?m)^panic: (.*)$");

  /** The error of a failed assertion, which ends at the next field. */
  private static final Pattern ASSERTION =
      Pattern.compile("(?ms)^\\s+Error:\\s+(.*?)(?=^\\s+(?:Test|Messages|Error Trace):|\\z)");

  private static final Pattern MESSAGE = Pattern.compile("(?m)^\\s+Messages:\\s+(.*)$");

  /** A message with its source file, except for messages of the logger. */
  private static final Pattern LOGGED =
      Pattern.compile("(?m)^\\s+((?!logger\\.go)\\w+\\.go:\\d+: .*)$");

  private FailureText() {}

  /** Returns the error in one line, or an empty text if there is none. */
  static String summarize(String output) {
    Matcher panic = PANIC.matcher(output);
    if (panic.find()) {
      return shorten("panic: " + panic.group(1));
    }
    Matcher assertion = ASSERTION.matcher(output);
    if (assertion.find()) {
      Matcher message = MESSAGE.matcher(output);
      String context = message.find(assertion.end()) ? " (" + message.group(1).strip() + ")" : "";
      return shorten(assertion.group(1) + context);
    }
    List<String> logged = new ArrayList<>();
    Matcher line = LOGGED.matcher(output);
    while (line.find()) {
      logged.add(line.group(1));
    }
    return logged.isEmpty() ? "" : shorten(logged.get(logged.size() - 1));
  }

  private static String shorten(String text) {
    String line = text.strip().replaceAll("\\s+", " ");
    return line.length() <= LENGTH_MAX ? line : line.substring(0, LENGTH_MAX) + "…";
  }
}
