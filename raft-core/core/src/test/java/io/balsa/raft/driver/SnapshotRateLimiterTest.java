package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.RaftConfig;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The bandwidth limit for snapshots, with a manual clock. */
@Timeout(60)
final class SnapshotRateLimiterTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final AtomicLong clock = new AtomicLong(7 * SECOND);

  @Test
  void chunkWaitsForBandwidthOfEarlierChunks() {
    SnapshotRateLimiter limiter = new SnapshotRateLimiter(100, clock::get);
    assertThat(limiter.reserve(100)).isEqualTo(7 * SECOND);
    assertThat(limiter.reserve(50)).isEqualTo(8 * SECOND);
    clock.set(8 * SECOND);
    assertThat(limiter.reserve(200)).isEqualTo(8 * SECOND + SECOND / 2);
    assertThat(limiter.reserve(1)).isEqualTo(10 * SECOND + SECOND / 2);
  }

  @Test
  void unusedBandwidthExpires() {
    SnapshotRateLimiter limiter = new SnapshotRateLimiter(100, clock::get);
    clock.set(60 * SECOND);
    assertThat(limiter.reserve(100)).isEqualTo(60 * SECOND);
    assertThat(limiter.reserve(100)).isEqualTo(61 * SECOND);
  }

  @Test
  void unlimitedRateNeverDelays() {
    SnapshotRateLimiter limiter =
        new SnapshotRateLimiter(RaftConfig.DEFAULT.snapshotBytesPerSecond(), clock::get);
    for (int i = 0; i < 1_000; i++) {
      assertThat(limiter.reserve(1 << 30)).isEqualTo(clock.get());
    }
  }

  /** Such a low rate is an invalid setting, because the receiver would time out between two chunks. */
  @Test
  void rateTooLowForOneChunkPerTimeoutIsRejected() {
    RaftConfig.Builder slow = RaftConfig.builder().snapshotBytesPerSecond(1_000);
    assertThatThrownBy(slow::build)
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("snapshotBytesPerSecond (1000) is too low to send");
  }
}
