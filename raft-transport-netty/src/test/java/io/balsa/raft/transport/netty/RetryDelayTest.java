package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class RetryDelayTest {
  @Test
  void refusedAttemptIsDelayedButTimedOutAttemptIsRepeatedAtOnce() {
    for (int retries = 0; retries < 10; retries++) {
      assertThat(PeerConnection.retryDelayNanos(retries, 0)).isPositive();
      assertThat(PeerConnection.retryDelayNanos(retries, Duration.ofSeconds(2).toNanos())).isZero();
    }
  }
}
