package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeNames;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The time that a host has for the answer to a query. The channels have simulated clocks. */
final class QueryTimeoutTest {
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(3);
  private static final Address LISTENER = Endpoint.address("127.0.0.1:1");

  private final List<CompletableFuture<Bytes>> answers = new ArrayList<>();
  private final List<EmbeddedChannel> channels = new ArrayList<>();
  private final ConnectionSettings settings =
      ConnectionSettings.of(
          new NettyTransportConfig(
              NodeId.of("a"),
              NodeNames.IDS,
              0,
              List.of(LISTENER),
              NettyTransportConfig.FRAME_BYTES_DEFAULT,
              NettyTransportConfig.OUTBOUND_BYTES_DEFAULT,
              HANDSHAKE_TIMEOUT,
              HANDSHAKE_TIMEOUT,
              HANDSHAKE_TIMEOUT,
              1,
              1,
              1,
              false,
              Compression.NEVER,
              HttpResponder.NONE),
          SocketTypes.NIO,
          InetAddress::getByName,
          new UnknownPeerHandler() {
            @Override
            public CompletableFuture<Bytes> answer(Bytes question) {
              CompletableFuture<Bytes> answer = new CompletableFuture<>();
              answers.add(answer);
              return answer;
            }
          },
          new ConnectionSecurity(
              Optional.empty(),
              TlsMode.REQUIRE,
              Plaintext.LOOPBACK,
              Optional.empty(),
              Optional.empty()));
  private final Acceptor acceptor = new Acceptor(settings, Map.of(), (peer, address) -> {});

  @AfterEach
  void close() {
    channels.forEach(EmbeddedChannel::finishAndReleaseAll);
  }

  @Test
  void answerMayTakeLongerThanHandshake() {
    EmbeddedChannel channel = ask();
    pass(channel, HANDSHAKE_TIMEOUT.multipliedBy(10));
    assertThat(channel.isOpen()).isTrue();
    answers.get(0).complete(Bytes.utf8("checksum"));
    channel.runPendingTasks();
    ByteBuf answer = channel.readOutbound();
    assertThat(answer).isNotNull();
    answer.release();
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void connectionIsClosedAfterAnswerTimeout() {
    EmbeddedChannel channel = ask();
    pass(channel, UnknownPeerHandler.ANSWER_TIMEOUT);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void connectionIsClosedIfTheAnswerIsNeverRead() {
    EmbeddedChannel channel = ask();
    channel
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(ChannelHandlerContext context, Object data, ChannelPromise never) {
                ReferenceCountUtil.release(data);
              }
            });
    answers.get(0).complete(Bytes.utf8("checksum"));
    channel.runPendingTasks();
    pass(channel, UnknownPeerHandler.ANSWER_TIMEOUT);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void slowQueriesDoNotPreventHandshakes() {
    for (int i = 0; i < Acceptor.QUERIES_MAX; i++) {
      assertThat(ask().isOpen()).isTrue();
    }
    assertThat(ask().isOpen()).isFalse();
    assertThat(connect().isOpen()).isTrue();

    var _ = channels.get(0).close();
    assertThat(ask().isOpen()).isTrue();
  }

  private EmbeddedChannel connect() {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    channel.pipeline().addLast(acceptor.childHandler(LISTENER));
    channel.pipeline().fireChannelActive();
    channels.add(channel);
    return channel;
  }

  private EmbeddedChannel ask() {
    EmbeddedChannel channel = connect();
    channel.writeInbound(
        FrameLayout.frame(
            UnpooledByteBufAllocator.DEFAULT,
            FrameType.QUESTION,
            Handshake.question(Bytes.utf8("?"))));
    return channel;
  }

  private static void pass(EmbeddedChannel channel, Duration time) {
    channel.advanceTimeBy(time.toNanos(), TimeUnit.NANOSECONDS);
    channel.runScheduledPendingTasks();
  }
}
