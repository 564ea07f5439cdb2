package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.process.Trees;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The kinds of errors in the logs of Kubernetes' programs. Stateless. */
final class LogErrors {
  /** An error of klog: {@code E1220 10:11:12.131415    1234 reflector.go:204] "Failed to watch" err="…"}. */
  private static final Pattern LINE =
      Pattern.compile("^[EF]\\d{4} \\S+ +\\d+ ([^:\\]]+):\\d+] (.*)$");

  /** The attribute with the error. Its value may contain escaped quotation marks. */
  private static final Pattern ERROR = Pattern.compile(" err=\"((?:[^\"\\\\]|\\\\.)*)\"");

  /** Names, addresses and numbers, which differ between two occurrences of the same error. */
  private static final Pattern DETAILS =
      Pattern.compile("\\\\\"[^\"]*\\\\\"|[\\w*-]+[./:][\\w./:*-]+|\\d+");

  /**
   * Identifies a denied request. A starting API server denies requests until it has read the roles, with a reason that depends on
   * what it has read so far.
   */
  private static final String FORBIDDEN = " is forbidden: ";

  /**
   * An error that counts as one kind, whichever source file logs it. The programs connect only to the API server, and it is
   * random which of their parts calls it while it is stopped.
   */
  private static final String REFUSED = "connection refused";

  /** The usual text of an expired deadline. */
  private static final String DEADLINE = "context deadline exceeded";

  /** What the client's rate limiter says instead of {@link #DEADLINE}, if a call comes in the last moment before the deadline. */
  private static final String IMMINENT_DEADLINE = "Wait(n=1) would exceed context deadline";

  private LogErrors() {}

  /** Returns the number of lines in a log, which is where the next error will be. */
  static int lines(Path log) {
    return read(log).size();
  }

  /** Returns the kinds of errors since a line: the source file of each error and its last cause. */
  static TreeSet<String> since(Path log, int line) {
    List<String> all = read(log);
    TreeSet<String> kinds = new TreeSet<>();
    for (String text : all.subList(Math.min(line, all.size()), all.size())) {
      Matcher error = LINE.matcher(text);
      if (error.matches()) {
        String cause = cause(error.group(2));
        kinds.add(cause.equals(REFUSED) ? cause : error.group(1) + ": " + cause);
      }
    }
    return kinds;
  }

  /** Returns the last of the causes, which are separated by colons. */
  private static String cause(String message) {
    Matcher error = ERROR.matcher(message);
    String text = error.find() ? error.group(1) : message;
    if (text.contains(FORBIDDEN)) {
      return "forbidden";
    }
    String last = text.substring(text.lastIndexOf(": ") + 1).replace(IMMINENT_DEADLINE, DEADLINE);
    return DETAILS.matcher(last).replaceAll("…").strip();
  }

  private static List<String> read(Path log) {
    return Trees.unchecked(() -> Files.readAllLines(log, StandardCharsets.ISO_8859_1));
  }
}
