package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.protocol.Send;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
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

  @Test
  void abortEndsDelayedTransfer() throws InterruptedException {
    SnapshotRateLimiter limiter = new SnapshotRateLimiter(1, clock::get);
    NodeId peer = NodeId.of("n2");
    SnapshotTransfer transfer =
        new SnapshotTransfer(
            new PeerSender(new MemoryNetwork().transport(NodeId.of("n1"))),
            new SnapshotTransfer.Timing(limiter, clock::get, SECOND),
            GroupId.DEFAULT,
            new Send.SendSnapshot(peer, 1, 0, false),
            1);
    AtomicReference<Throwable> thrown = new AtomicReference<>();
    Thread sender =
        new Thread(
            () -> {
              transfer.accept(Bytes.wrap(new byte[3_600]), false);
              transfer.accept(Bytes.wrap(new byte[1]), true); // has to wait for an hour
            });
    sender.setUncaughtExceptionHandler((thread, e) -> thrown.set(e));
    sender.start();
    while (sender.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    transfer.abort();
    sender.join();
    assertThat(thrown.get()).isInstanceOf(SnapshotTransfer.AbortedException.class);
  }

  /** The receiver would time out between two chunks. */
  @Test
  void rateTooLowForOneChunkPerTimeoutIsRejected() {
    RaftConfig.Builder slow = RaftConfig.builder().snapshotBytesPerSecond(1_000);
    assertThatThrownBy(slow::build)
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("snapshotBytesPerSecond (1000) is too low to send");
  }
}
