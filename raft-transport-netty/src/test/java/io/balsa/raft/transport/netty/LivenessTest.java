package io.balsa.raft.transport.netty;

import static io.balsa.raft.transport.netty.ProxiedPair.B;
import static io.balsa.raft.transport.netty.ProxiedPair.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.transport.netty.FaultyProxy.Direction;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Silent connections are replaced, and others aren't. */
@Tag("slow")
final class LivenessTest {
  private static final Duration SHORT = Duration.ofMillis(300);

  /** A liveness timeout that is long enough that a busy test machine doesn't look like a silent peer. */
  private static final Duration TOLERANT = Duration.ofSeconds(1);

  @ParameterizedTest
  @EnumSource(Direction.class)
  void idleConnectionIsReplacedIfOneDirectionStalls(Direction direction) throws Exception {
    try (ProxiedPair pair = new ProxiedPair(SHORT)) {
      long before = pair.connectionsOpenedByA();
      pair.proxy.stall(direction);
      await(() -> pair.connectionsOpenedByA() > before);
    }
  }

  @Test
  void stalledSnapshotConnectionIsReplaced() throws Exception {
    try (ProxiedPair pair = new ProxiedPair(SHORT)) {
      sendUntilHeard(pair, chunk(1));
      pair.proxy.stall(Direction.TO_TARGET);
      sendUntilHeard(pair, chunk(2));
    }
  }

  @Test
  void requestOnStalledConnectionFailsBeforeItsTimeout() throws Exception {
    try (ProxiedPair pair = new ProxiedPair(TOLERANT)) {
      assertThat(pair.request(Bytes.EMPTY).get()).isEqualTo(Bytes.EMPTY);
      pair.proxy.stall(Direction.FROM_TARGET);
      RequestTest.assertFails(pair.request(Bytes.EMPTY), true, "silent for 1000 ms");
      await(() -> pair.request(Bytes.EMPTY).handle((echo, failure) -> failure == null).join());
    }
  }

  /** The snapshot chunk takes 2.5 timeouts, during which the message connection is idle. */
  @Test
  void slowAndIdleConnectionsAreKept() throws Exception {
    try (ProxiedPair pair = new ProxiedPair(TOLERANT)) {
      pair.proxy.limitTo(100_000);
      pair.send(chunk(250_000));
      pair.heardByB.awaitCount(received -> true, 1);
      assertThat(pair.connectionsOpenedByA()).as("messages, bulk and control").isEqualTo(3);
    }
  }

  @Test
  void pauseOfThisProcessIsNotSilenceOfThePeer() {
    List<Throwable> failures = new ArrayList<>();
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    channel
        .pipeline()
        .addLast(
            new LivenessMonitor(TOLERANT, true),
            new ChannelInboundHandlerAdapter() {
              @Override
              public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
                failures.add(failure);
              }
            });
    channel.advanceTimeBy(1, TimeUnit.HOURS);
    channel.runScheduledPendingTasks();
    assertThat(channel.isOpen()).isTrue();

    for (int millis = 0; millis < 1_100; millis++) {
      channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
      channel.runScheduledPendingTasks();
    }
    assertThat(channel.isOpen()).isFalse();
    assertThat(failures).hasSize(1);
    channel.finishAndReleaseAll();
  }

  @Test
  void stalledHandshakeIsRepeated() throws Exception {
    try (ServerSocket mute = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        NettyTransport a =
            NettyTransport.builder(ProxiedPair.A)
                .bind(new InetSocketAddress("127.0.0.1", 0))
                .peer(B, (InetSocketAddress) mute.getLocalSocketAddress())
                .handshakeTimeout(Duration.ofMillis(50))
                .build()) {
      mute.setSoTimeout((int) ProxiedPair.PATIENCE.toMillis());
      a.start(new RecordingInbound());
      try (Socket first = mute.accept();
          Socket second = mute.accept()) {
        assertThat(second.getPort()).isNotEqualTo(first.getPort());
        assertThat(a.link(B).orElseThrow().failure()).isEqualTo(LinkStatus.Failure.SILENT);
      }
    }
  }

  private static Message chunk(int bytes) {
    Bytes data = Bytes.wrap(new byte[bytes]);
    return new Message.InstallSnapshotRequest(1, SnapshotMeta.NONE, 1, 0, data, true, 0, 0);
  }

  private static void sendUntilHeard(ProxiedPair pair, Message message) {
    await(() -> {
      pair.send(message);
      return pair.heardByB.received().stream()
          .anyMatch(received -> received.message().message().equals(message));
    });
  }
}
