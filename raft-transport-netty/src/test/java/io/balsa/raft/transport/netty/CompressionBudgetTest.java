package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CompressionBudgetTest {
  private static final long MILLI = 1_000_000;
  private final CompressionBudget budget = new CompressionBudget(0);
  private long now;

  /** Compresses whenever the budget allows it, and returns for how many of the milliseconds it did. */
  private int work(int millis, double ratio) {
    int worked = 0;
    for (int i = 0; i < millis; i++, now += MILLI) {
      if (budget.isAvailable(now)) {
        budget.charge(now, now + MILLI, ratio);
        worked++;
      }
    }
    return worked;
  }

  @Test
  void fastLinkKeepsTwoThirdsOfTheThread() {
    assertThat(work(30_000, 0.2)).isBetween(10_000, 10_100);
  }

  @Test
  void randomDataTakesTwoPercent() {
    assertThat(work(30_000, 1.0)).isBetween(600, 610);
  }

  @Test
  void idleTimeBuysOnlyAShortBurst() {
    now += 60_000 * MILLI;
    assertThat(work(50, 0.2)).isEqualTo(50);
    assertThat(work(30, 0.2)).isLessThan(12);
  }

  @Test
  void pauseOfTheProcessIsSoonForgiven() {
    budget.charge(0, 5_000 * MILLI, 1.0);
    assertThat(budget.isAvailable(5_100 * MILLI)).isTrue();
  }
}
