package io.balsa.raft.retry;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackoffTest {
  private final Backoff backoff = new Backoff(Duration.ofMillis(20), Duration.ofMillis(100));

  @Test
  void pauseDoublesUpToTheMaximum() {
    assertThat(IntStream.range(0, 5).mapToObj(retries -> backoff.pause(retries).toMillis()))
        .containsExactly(20L, 40L, 80L, 100L, 100L);
  }

  @Test
  void pauseStaysAtTheMaximumDuringALongOutage() {
    assertThat(IntStream.range(3, 200).mapToObj(backoff::pause)).containsOnly(backoff.max());
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MIN_VALUE, -1, 0, 1, Long.MAX_VALUE})
  void jitterTakesAwayAtMostHalf(long random) {
    assertThat(backoff.jitteredPause(1, random))
        .isBetween(Duration.ofMillis(20), Duration.ofMillis(40))
        .isNotEqualTo(backoff.jitteredPause(1, random ^ 1));
  }
}
