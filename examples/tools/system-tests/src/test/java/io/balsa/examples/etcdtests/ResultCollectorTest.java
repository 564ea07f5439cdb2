package io.balsa.examples.etcdtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ResultCollectorTest {
  private final ResultCollector collector = new ResultCollector("common");

  private List<TestResult> results(String events) {
    events.lines().forEach(line -> TestEvent.parse(line).ifPresent(collector::accept));
    return collector.results();
  }

  @Test
  void countsSubtestsInsteadOfTheirParent() {
    assertThat(
            results(
                """
                {"Time":"2026-12-20T17:00:00Z","Action":"start","Package":"common"}
                go: an error of the toolchain
                {"Action":"run","Package":"common","Test":"TestKVPut"}
                {"Action":"run","Package":"common","Test":"TestKVPut/NoTLS"}
                {"Action":"pass","Package":"common","Test":"TestKVPut/NoTLS","Elapsed":1.25}
                {"Action":"run","Package":"common","Test":"TestKVPut/TLS"}
                {"Action":"output","Package":"common","Test":"TestKVPut/TLS","Output":"    kv_test.go:55: count: 0\\n"}
                {"Action":"fail","Package":"common","Test":"TestKVPut/TLS","Elapsed":2}
                {"Action":"fail","Package":"common","Test":"TestKVPut","Elapsed":3.25}
                {"Action":"fail","Package":"common","Elapsed":3.3}
                """))
        .containsExactly(
            new TestResult("common", "TestKVPut/NoTLS", Outcome.PASSED, 1.25, ""),
            new TestResult(
                "common", "TestKVPut/TLS", Outcome.FAILED, 2, "kv_test.go:55: count: 0"));
  }

  @Test
  void reportsParentThatFailedByItself() {
    assertThat(
            results(
                """
                {"Action":"run","Test":"TestA"}
                {"Action":"run","Test":"TestA/x"}
                {"Action":"pass","Test":"TestA/x"}
                {"Action":"fail","Test":"TestA"}
                """))
        .extracting(TestResult::test, TestResult::outcome)
        .containsExactly(
            org.assertj.core.groups.Tuple.tuple("TestA", Outcome.FAILED),
            org.assertj.core.groups.Tuple.tuple("TestA/x", Outcome.PASSED));
  }

  @Test
  void testThatPanicsHasFailed() {
    assertThat(
            results(
                """
                {"Action":"run","Test":"TestA"}
                {"Action":"output","Test":"TestA","Output":"    a_test.go:7: started\\n"}
                {"Action":"output","Output":"panic: test timed out after 10m0s\\n"}
                {"Action":"fail","Elapsed":600}
                """))
        .containsExactly(
            new TestResult(
                "common", "TestA", Outcome.FAILED, 0, "panic: test timed out after 10m0s"));
  }

  @Test
  void skippedTestStatesItsReason() {
    assertThat(
            results(
                """
                {"Action":"output","Test":"TestA","Output":"    a_test.go:7: needs a failpoint\\n"}
                {"Action":"skip","Test":"TestA"}
                """))
        .containsExactly(
            new TestResult("common", "TestA", Outcome.NOT_APPLICABLE, 0, "needs a failpoint"));
  }

  @Test
  void summarizesFailedAssertion() {
    String output =
        """
            logger.go:146: 2026-12-20T17:00:00Z INFO closing
            auth_test.go:160:\s
                \tError Trace:\t/go/tests/common/auth_test.go:160
                \tError:      \tNot equal:\s
                \t            \texpected: 1
                \t            \tactual  : 2
                \tTest:       \tTestAuthStatus
                \tMessages:   \trevision
            logger.go:146: 2026-12-20T17:00:01Z INFO closed
        """;
    assertThat(FailureText.summarize(output))
        .isEqualTo("Not equal: expected: 1 actual : 2 (revision)");
  }
}
