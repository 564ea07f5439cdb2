package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class RepeatedProblemTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final RepeatedProblem problem = new RepeatedProblem();

  @Test
  void problemThatPersistsCausesOneWarning() {
    assertThat(failAt(0)).isEqualTo(Level.INFO);
    assertThat(failAt(1)).isEqualTo(Level.DEBUG);
    assertThat(failAt(29)).isEqualTo(Level.DEBUG);
    assertThat(failAt(30)).isEqualTo(Level.WARN);
    assertThat(problem.seconds()).isEqualTo(30);
    assertThat(failAt(31)).isEqualTo(Level.DEBUG);
  }

  @Test
  void newReasonIsLoggedButDoesNotRestartTheTime() {
    assertThat(failAt(0)).isEqualTo(Level.INFO);
    assertThat(problem.onFailure("other", PATIENCE, seconds(20))).isEqualTo(Level.INFO);
    assertThat(failAt(30)).isEqualTo(Level.WARN);
  }

  @Test
  void attemptsThatAreFarApartAreDifferentProblems() {
    failAt(0);
    assertThat(failAt(100)).isEqualTo(Level.INFO);
  }

  @Test
  void problemThatCannotOccurInHealthyClusterCausesImmediateWarning() {
    assertThat(problem.onFailure("why", Duration.ZERO, 0)).isEqualTo(Level.WARN);
    assertThat(problem.onFailure("why", Duration.ZERO, seconds(1))).isEqualTo(Level.DEBUG);
  }

  private Level failAt(long second) {
    return problem.onFailure("why", PATIENCE, seconds(second));
  }

  private static long seconds(long count) {
    return Duration.ofSeconds(count).toNanos();
  }
}
