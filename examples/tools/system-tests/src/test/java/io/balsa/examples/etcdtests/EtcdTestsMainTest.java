package io.balsa.examples.etcdtests;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.command.Commands;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Command line handling that runs no tests of etcd. */
final class EtcdTestsMainTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--run=Test(      | 2 | --run: Unclosed group",
        "--package=unit   | 2 | --package",
        "--unknown        | 2 | --unknown",
        "--json=/dev/null/none/file | 2 | --json: the directory of /dev/null/none/file doesn't exist"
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
  void resultIsOneLineOfJson() {
    assertThat(new TestResult("e2e", "TestA", Outcome.FAILED, 1.5, "1 < 2\n").toJson())
        .isEqualTo(
            "{'suite':'e2e','test':'TestA','outcome':'failed','seconds':1.5,'detail':'1 < 2\\n'}"
                .replace('\'', '"'));
  }

  @Test
  void everyExcludedTestHasPackageAndReason() {
    assertThat(Exclusions.load().all())
        .isNotEmpty()
        .allSatisfy(entry -> {
          assertThat(entry.suite()).isIn(Stream.of(Suite.values()).map(Suite::toString).toList());
          assertThat(entry.test()).startsWith("Test");
          assertThat(entry.detail()).isNotBlank();
        })
        .extracting(TestResult::id)
        .doesNotHaveDuplicates();
  }
}
