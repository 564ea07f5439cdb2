package io.balsa.examples.chaos.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a member may and may not answer to the probes. */
final class OraclesTest {
  private static final Cluster CLUSTER = Cluster.inProcess().dir(Path.of("unused")).build();
  private static final ClusterMember N1 = CLUSTER.member(0);
  private static final ClusterMember N2 = CLUSTER.member(1);

  private final Findings findings = new Findings("test");
  private final Intruder intruder = new Intruder("an intruder", findings);
  private final Revisions revisions = new Revisions(findings);

  private boolean isViolated() {
    return Verdict.of(findings).isViolated();
  }

  @ParameterizedTest
  @CsvSource({"10, 10, false", "5, 0, false", "10, 11, true", "11, 3, true", "11, 0, true"})
  void onlyLaggingMemberMayAnswerIntruderAndOnlyWithOldData(
      long known, long revision, boolean violates) {
    intruder.lockOut(10);
    intruder.answered(N1, "a range", known, revision);
    assertThat(isViolated()).isEqualTo(violates);
  }

  @Test
  void admittedIntruderMayReadEverything() {
    intruder.lockOut(10);
    intruder.admit();
    intruder.answered(N1, "a range", 20, 20);
    assertThat(isViolated()).isFalse();
  }

  @Test
  void memberMayLagBehindOthersButNotBehindItself() {
    revisions.check(N1, "a range", revisions.of(N1), 10);
    revisions.check(N2, "a range", revisions.of(N2), 5);
    assertThat(isViolated()).isFalse();
    revisions.check(N1, "a range", revisions.of(N1), 9);
    assertThat(isViolated()).isTrue();
  }

  @Test
  void newMemberMustNotLagBehindTheClusterThatItJoins() {
    revisions.check(N1, "a range", revisions.of(N1), 10);
    revisions.requireCatchUp(N2);
    revisions.check(N2, "a range", revisions.of(N2), 1);
    assertThat(isViolated()).isTrue();
  }
}
