package io.balsa.examples.etcdtests;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.command.Commands;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Command line handling that runs no tests of etcd. */
final class EtcdTestsMainTest {
  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--run=Test(      | 2 | --run: Unclosed group",
        "--package=unit   | 2 | --package",
        "--unknown        | 2 | --unknown",
        "--json=/dev/null/none/file | 2 | --json: the directory of /dev/null/none/file doesn't exist",
        "--compare=/dev/null/none | 1 | can't read /dev/null/none"
      })
  void explainsInvalidOptions(String option, int code, String message) {
    StringWriter err = new StringWriter();
    PrintWriter out = new PrintWriter(new StringWriter());
    assertThat(Commands.execute(new EtcdTestsMain(), out, new PrintWriter(err, true), option))
        .isEqualTo(code);
    assertThat(err.toString()).startsWith("etcd-tests: ").contains(message);
  }

  @Test
  void serverScriptKeepsJavaSettingsAndQuotesThem() {
    assertThat(
            TestRunner.serverScript(
                Path.of("/opt/my balsa"),
                Map.of("JAVA_HOME", "/jdk", "JAVA_OPTS", "-Da='b c'", "HOME", "/root")))
        .isEqualTo(
            """
            #!/bin/sh
            export ETCD_BALSA_MANUAL_NOSPACE_DISARM='true'
            export ETCD_LOG_FORMAT='json'
            export JAVA_HOME='/jdk'
            export JAVA_OPTS='-Da='\\''b c'\\'''
            exec '/opt/my balsa' "$@"
            """);
  }

  @Test
  void comparesResultsWithEarlierRun() {
    Path file = dir.resolve("earlier.jsonl");
    try (ResultFile earlier = new ResultFile(file)) {
      earlier.add(
          new TestResult("common", "TestA/NoTLS", Outcome.FAILED, 1.5, "a_test.go:1: \"x\""));
      earlier.add(new TestResult("common", "TestB", Outcome.PASSED, 1, ""));
      earlier.add(new TestResult("e2e", "TestC", Outcome.PASSED, 1, ""));
    }
    Summary summary = new Summary();
    summary.add(new TestResult("common", "TestA/NoTLS", Outcome.PASSED, 1, ""));
    summary.add(new TestResult("common", "TestB", Outcome.PASSED, 1, ""));
    summary.add(new TestResult("common", "TestNew", Outcome.PASSED, 1, ""));

    StringWriter out = new StringWriter();
    summary.printChanges(new PrintWriter(out), ResultFile.read(file));

    assertThat(out.toString())
        .isEqualToNormalizingNewlines(
            "\nChanges since the earlier run:\n  common/TestA/NoTLS: passed, was failed\n");
  }

  @Test
  void everyExcludedTestHasPackageAndReason() {
    assertThat(Exclusions.load().all())
        .isNotEmpty()
        .allSatisfy(
            entry -> {
              assertThat(entry.suite())
                  .isIn(Stream.of(Suite.values()).map(Suite::toString).toList());
              assertThat(entry.test()).startsWith("Test");
              assertThat(entry.detail()).isNotBlank();
            })
        .extracting(TestResult::id)
        .doesNotHaveDuplicates();
  }
}
