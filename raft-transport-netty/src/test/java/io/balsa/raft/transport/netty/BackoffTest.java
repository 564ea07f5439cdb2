package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class BackoffTest {
  @Test
  void refusedAttemptIsDelayedButTimedOutAttemptIsRepeatedAtOnce() {
    Backoff backoff = new Backoff();
    for (int i = 0; i < 10; i++) {
      assertThat(backoff.nextDelayNanos(0)).isPositive();
    }
    assertThat(backoff.nextDelayNanos(Duration.ofSeconds(2).toNanos())).isZero();
  }
}
