package io.balsa.examples.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ProcessFaultsTest {
  private static final int DRAWS = 10_000;

  private static LongStream pauses(int paused, int members) {
    SplittableRandom random = new SplittableRandom(1);
    return LongStream.generate(() -> ProcessFaults.pauseMillis(random, paused, members))
        .limit(DRAWS);
  }

  @Test
  void majorityIsPausedForAtMostFiveSeconds() {
    assertThat(pauses(2, 3).max().orElseThrow()).isLessThanOrEqualTo(5_000);
    assertThat(pauses(2, 4).max().orElseThrow()).isLessThanOrEqualTo(5_000);
  }

  @Test
  void minorityMayBePausedForHalfAMinute() {
    assertThat(pauses(1, 3).max().orElseThrow()).isBetween(29_000L, 30_000L);
    assertThat(pauses(2, 5).max().orElseThrow()).isBetween(29_000L, 30_000L);
  }
}
