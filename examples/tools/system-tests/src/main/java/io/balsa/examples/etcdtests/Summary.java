package io.balsa.examples.etcdtests;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Collects results and prints them as a table. Thread-safe. */
final class Summary {
  private static final int PERCENT = 100;

  private final List<TestResult> results = new ArrayList<>();

  synchronized void add(TestResult result) {
    results.add(result);
  }

  synchronized long count(Outcome outcome) {
    return results.stream().filter(result -> result.outcome() == outcome).count();
  }

  /** Prints the numbers of each package, then the failed tests and those that aren't applicable. */
  synchronized void print(PrintWriter out) {
    if (results.isEmpty()) {
      return;
    }
    out.printf(
        "%-12s  %6s  %6s  %14s  %7s%n", "package", "passed", "failed", "not applicable", "success");
    for (Suite suite : Suite.values()) {
      List<TestResult> own =
          results.stream().filter(result -> result.suite().equals(suite.toString())).toList();
      if (!own.isEmpty()) {
        printNumbers(out, suite, own);
      }
    }
    printFailed(out);
    printNotApplicable(out);
    out.flush();
  }

  private static void printNumbers(PrintWriter out, Suite suite, List<TestResult> results) {
    Map<Outcome, Long> counts =
        results.stream().collect(Collectors.groupingBy(TestResult::outcome, Collectors.counting()));
    long passed = counts.getOrDefault(Outcome.PASSED, 0L);
    long failed = counts.getOrDefault(Outcome.FAILED, 0L);
    String success =
        passed + failed == 0
            ? "-"
            : String.format(Locale.ROOT, "%.1f %%", (double) PERCENT * passed / (passed + failed));
    out.printf(
        "%-12s  %6d  %6d  %14d  %7s%n",
        suite.toString(), passed, failed, counts.getOrDefault(Outcome.NOT_APPLICABLE, 0L), success);
  }

  private void printFailed(PrintWriter out) {
    List<TestResult> failed =
        results.stream().filter(result -> result.outcome() == Outcome.FAILED).toList();
    if (!failed.isEmpty()) {
      out.printf("%nFailed:%n");
      failed.forEach(result ->
          out.printf(
              Locale.ROOT,
              "  %s (%.1f s)%n    %s%n",
              result.id(),
              result.seconds(),
              result.detail()));
    }
  }

  private void printNotApplicable(PrintWriter out) {
    Map<String, List<String>> byReason =
        results.stream()
            .filter(result -> result.outcome() == Outcome.NOT_APPLICABLE)
            .collect(
                Collectors.groupingBy(
                    TestResult::detail,
                    TreeMap::new,
                    Collectors.mapping(TestResult::id, Collectors.toList())));
    if (!byReason.isEmpty()) {
      out.printf("%nNot applicable:%n");
      byReason.forEach((reason, tests) -> {
        out.printf("  %s%n", reason.isEmpty() ? "skipped by the test" : reason);
        tests.forEach(test -> out.printf("    %s%n", test));
      });
    }
  }
}
