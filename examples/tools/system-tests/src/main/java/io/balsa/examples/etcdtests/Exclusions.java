package io.balsa.examples.etcdtests;

import io.balsa.kv.testkit.process.Trees;
import java.util.ArrayList;
import java.util.List;

/**
 * The tests that can't succeed with Balsa, with the reason. They are listed in {@code not-applicable.txt}: a reason in
 * one line, then each test in an indented line. Immutable.
 */
final class Exclusions {
  private static final String FILE = "not-applicable.txt";

  private final List<TestResult> excluded;

  private Exclusions(List<TestResult> excluded) {
    this.excluded = excluded;
  }

  static Exclusions load() {
    return parse(Trees.resource(Exclusions.class, FILE));
  }

  static Exclusions parse(String text) {
    List<TestResult> excluded = new ArrayList<>();
    String reason = "";
    for (String line : text.lines().toList()) {
      if (line.startsWith(" ")) {
        String[] name = line.strip().split("/", 2);
        if (reason.isEmpty() || name.length < 2) {
          throw new IllegalArgumentException("a test needs a package and a reason: " + line);
        }
        excluded.add(new TestResult(name[0], name[1], Outcome.NOT_APPLICABLE, 0, reason));
      } else if (!line.isBlank() && !line.startsWith("#")) {
        reason = line.strip();
      }
    }
    return new Exclusions(List.copyOf(excluded));
  }

  List<TestResult> all() {
    return excluded;
  }

  /** Returns the exclusions of a top-level test: the test itself, or some of its subtests. */
  List<TestResult> within(Suite suite, String test) {
    return excluded.stream()
        .filter(entry -> entry.suite().equals(suite.toString()))
        .filter(entry -> entry.test().equals(test) || entry.test().startsWith(test + "/"))
        .toList();
  }
}
