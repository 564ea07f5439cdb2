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
  void dailyRestoresAfterAFastClockRiseWithoutOutgrowingIt() {
    long day = 86_400_000;
    long highest = FirstRevision.ofNewHistory(1, NOW + 365 * day);
    for (int days = 1; days <= 5_000; days++) {
      long first = FirstRevision.ofNewHistory(highest, NOW + days * day);
      assertThat(first)
          .isBetween(highest + 1, FirstRevision.ofNewHistory(1, NOW + (days + 500) * day));
      highest = first + 1_000_000;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1970-01-01T00:01:00Z", "2029-01-01T00:00:00Z"})
  void thousandsOfRestoresWithAStoppedClockRiseAndFitADouble(Instant clock) {
    long highest = FirstRevision.ofNewHistory(1, NOW);
    for (int restore = 0; restore < 5_000; restore++) {
      long first = FirstRevision.ofNewHistory(highest, clock.toEpochMilli());
      assertThat(first).isBetween(highest + 1, 1L << 53);
      highest = first + 1_000_000;
    }
  }

  @Test
  void bootsWithAClockThatWasNeverSetBeginFarApart() {
    assertThat(FirstRevision.ofNewHistory(4711, 60_000) - FirstRevision.ofNewHistory(4711, 60_001))
        .matches(distance -> Math.abs(distance) > 1_000_000_000);
  }

  @Test
  void timeOfTheRestoreReplacesOnlyAClockThatIsFarBehind() {
    long known = FirstRevision.knownAt(NOW);

    assertThat(FirstRevision.ofNewHistory(known, 0))
        .isGreaterThanOrEqualTo(FirstRevision.ofNewHistory(1, NOW));
    assertThat(FirstRevision.ofNewHistory(known, NOW - 60_000))
        .isEqualTo(FirstRevision.ofNewHistory(1, NOW - 60_000));
  }

  @Test
  void revisionHasAtMostFourteenDigitsForDecades() {
    long late = Instant.parse("2056-01-01T00:00:00Z").toEpochMilli();

    assertThat(Long.toString(FirstRevision.ofNewHistory(1, late))).hasSize(14);
  }
}
