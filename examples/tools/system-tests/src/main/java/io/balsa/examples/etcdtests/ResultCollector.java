package io.balsa.examples.etcdtests;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Derives the results of tests from the events of {@code go test -json}. A test with subtests has no result of its own,
 * unless it failed although all its subtests passed. Not thread-safe.
 */
final class ResultCollector {
  private final String suite;
  private final Map<String, Progress> tests = new LinkedHashMap<>();
  private final StringBuilder packageOutput = new StringBuilder();

  ResultCollector(String suite) {
    this.suite = suite;
  }

  void accept(TestEvent event) {
    if (event.test().isEmpty()) {
      packageOutput.append(event.output());
      return;
    }
    Progress test = tests.computeIfAbsent(event.test(), name -> new Progress());
    switch (event.action()) {
      case "output" -> test.output.append(event.output());
      case "pass" -> test.end(Outcome.PASSED, event.seconds());
      case "fail" -> test.end(Outcome.FAILED, event.seconds());
      case "skip" -> test.end(Outcome.NOT_APPLICABLE, event.seconds());
      default -> {
        // Ignore other actions, such as the pauses of tests that run in parallel.
      }
    }
  }

  /** Returns the results in the order in which the tests started. A test without an end has failed. */
  List<TestResult> results() {
    List<TestResult> results = new ArrayList<>();
    tests.forEach((name, test) -> {
      if (!hasSubtest(name) || (test.isFailed() && !hasFailedSubtest(name))) {
        results.add(result(name, test));
      }
    });
    return results;
  }

  private TestResult result(String name, Progress test) {
    Outcome outcome = test.outcome.orElse(Outcome.FAILED);
    String detail = "";
    if (outcome != Outcome.PASSED) {
      String output =
          test.outcome.isPresent() ? test.output.toString() : test.output + "\n" + packageOutput;
      detail = FailureText.summarize(output);
    }
    if (outcome == Outcome.NOT_APPLICABLE) {
      detail = detail.replaceFirst("^\\w+\\.go:\\d+: ", "");
    }
    return new TestResult(suite, name, outcome, test.seconds, detail);
  }

  private boolean hasSubtest(String name) {
    return tests.keySet().stream().anyMatch(other -> other.startsWith(name + "/"));
  }

  private boolean hasFailedSubtest(String name) {
    return tests.entrySet().stream()
        .anyMatch(other -> other.getKey().startsWith(name + "/") && other.getValue().isFailed());
  }

  /** What is known of a test so far. */
  private static final class Progress {
    private final StringBuilder output = new StringBuilder();
    private Optional<Outcome> outcome = Optional.empty();
    private double seconds;

    private void end(Outcome result, double duration) {
      outcome = Optional.of(result);
      seconds = duration;
    }

    private boolean isFailed() {
      return outcome.orElse(Outcome.FAILED) == Outcome.FAILED;
    }
  }
}
