package io.balsa.examples.etcdtests;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A pattern for {@code go test -run}: a regular expression for each level of subtests, separated by slashes. The whole
 * may have several alternatives, separated by vertical bars. Immutable.
 */
final class TestPattern {
  private final List<List<String>> alternatives;

  private TestPattern(List<List<String>> alternatives) {
    this.alternatives = alternatives;
  }

  /** @throws java.util.regex.PatternSyntaxException if a regular expression is invalid */
  static TestPattern parse(String text) {
    List<List<String>> alternatives = new ArrayList<>();
    for (String alternative : split(text, '|')) {
      List<String> levels = split(alternative, '/');
      levels.forEach(Pattern::compile);
      alternatives.add(levels);
    }
    return new TestPattern(alternatives);
  }

  /** Splits the text at separators outside of parentheses and brackets, as Go does. */
  private static List<String> split(String text, char separator) {
    List<String> parts = new ArrayList<>();
    int depth = 0;
    boolean inClass = false;
    int start = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\\') {
        i++;
      } else if (c == '[' || c == ']') {
        inClass = c == '[';
      } else if (!inClass && c == '(') {
        depth++;
      } else if (!inClass && c == ')') {
        depth--;
      } else if (!inClass && depth == 0 && c == separator) {
        parts.add(text.substring(start, i));
        start = i + 1;
      }
    }
    parts.add(text.substring(start));
    return List.copyOf(parts);
  }

  /** Returns whether the test, or one of its subtests, can match. */
  boolean selects(String test) {
    return alternatives.stream().anyMatch(levels -> selects(levels, test));
  }

  private static boolean selects(List<String> levels, String test) {
    String[] names = test.split("/", -1);
    for (int i = 0; i < Math.min(names.length, levels.size()); i++) {
      if (!Pattern.compile(levels.get(i)).matcher(names[i]).find()) {
        return false;
      }
    }
    return true;
  }

  /** Returns the pattern, for {@code go test -run}, of the selected subtests of a top-level test. */
  String within(String test) {
    return alternatives.stream()
        .filter(levels -> selects(levels, test))
        .map(levels ->
            exactly(test)
                + levels.stream().skip(1).map(level -> "/" + level).collect(Collectors.joining()))
        .collect(Collectors.joining("|"));
  }

  /** Returns the pattern, for {@code go test -run}, of a single test or subtest. */
  static String exactly(String test) {
    return List.of(test.split("/", -1)).stream()
        .map(name -> "^" + name.replaceAll("([^\\w])", "\\\\$1") + "$")
        .collect(Collectors.joining("/"));
  }
}
