package io.balsa.kv.quota;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class TokenBucketsTest {
  private static final long SECOND = 1_000_000_000;

  /** A start time so late that the nanosecond clock overflows during the tests. */
  private final long start = Math.subtractExact(Long.MAX_VALUE, SECOND / 2);

  private static final String ADA = "ada";

  private final TokenBuckets buckets = new TokenBuckets();

  private int takeAll(String client, long rate, long nanos) {
    int taken = 0;
    while (buckets.tryTake(client, rate, nanos)) {
      taken++;
    }
    return taken;
  }

  @Test
  void bucketHoldsOneSecondAndRefillsAtItsRate() {
    assertThat(takeAll(ADA, 100, start)).isEqualTo(100);
    assertThat(takeAll(ADA, 100, start + SECOND / 4)).isEqualTo(25);
    assertThat(takeAll(ADA, 100, start + 60 * SECOND)).isEqualTo(100);
  }

  @Test
  void fullBucketsAreForgottenAndEmptyOnesAreKept() {
    for (int host = 0; host < 100_000; host++) {
      long now = start + host * (SECOND / 1000);
      assertThat(takeAll(ADA, 1, now)).isEqualTo(host % 1000 == 0 ? 1 : 0);
      assertThat(buckets.tryTake("host " + host, 10, now)).isTrue();
    }
    assertThat(buckets.size()).isLessThan(2_000);
  }
}
