package io.balsa.kv.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FirstRevisionTest {
  private static final long NOW = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

  @Test
  void laterHistoryFromAnOlderSourceBeginsAboveABusyOne() {
    long first = FirstRevision.ofNewHistory(4711, NOW);
    long reached = first + 60 * 99_000;

    assertThat(FirstRevision.ofNewHistory(1, NOW + 60_000)).isGreaterThan(reached);
  }

  @Test
  void restoreOfARecentHistoryDoesNotOvertakeLaterOnes() {
    long first = FirstRevision.ofNewHistory(1, NOW);
    long second = FirstRevision.ofNewHistory(first + 10, NOW + 1_000);

    assertThat(second).isBetween(first + 11, FirstRevision.ofNewHistory(1, NOW + 2_000) - 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1970-01-01T00:00:00Z", "2029-01-01T00:00:00Z"})
  void slowClockStillBeginsFarAboveTheSource(Instant clock) {
    long known = FirstRevision.ofNewHistory(1, NOW);

    assertThat(FirstRevision.ofNewHistory(known, clock.toEpochMilli()))
        .isGreaterThanOrEqualTo(known + 1_000_000_000);
  }

  @Test
  void revisionHasAtMostFourteenDigitsForDecades() {
    long late = Instant.parse("2056-01-01T00:00:00Z").toEpochMilli();

    assertThat(Long.toString(FirstRevision.ofNewHistory(1, late))).hasSize(14);
  }
}
