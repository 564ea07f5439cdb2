package io.balsa.kv.kept;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.transport.netty.Compression;
import io.balsa.raft.transport.netty.Messages;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.NettyTransportBuilder;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.proto.Ping;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The frames that host a and a client have exchanged with host b. This build takes each side in turn, and the recording plays the
 * other. The topic of an exchange is the number of its connection.
 */
@Timeout(120)
@ParameterizedClass(name = "{0}")
@MethodSource("releases")
final class KeptFramesTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Kept kept;

  KeptFramesTest(Kept kept) {
    this.kept = kept;
  }

  @BeforeAll
  static void recordIfAsked(@TempDir Path scratch) throws Exception {
    Kept.recordIfAsked("frames", scratch, (kept, unused) -> record(kept));
  }

  static List<Kept> releases() throws IOException {
    return Kept.ofAllReleases("frames");
  }

  /** Host b, which notes what it receives. */
  private static final class Acceptor implements UnknownPeerHandler, AutoCloseable {
    final RecordingInbound inbound = new RecordingInbound();
    final List<String> requests = new CopyOnWriteArrayList<>();
    final NettyTransport transport =
        host(B).peer(A, "localhost:9").unknownPeerHandler(this).build();

    Acceptor() {
      transport.setRequestHandler((from, request) -> answer(request));
      transport.serveClients((certificate, request) -> answer(request));
      transport.start(inbound);
    }

    @Override
    public CompletableFuture<Bytes> answer(Bytes request) {
      requests.add(request.toUtf8());
      return CompletableFuture.completedFuture(Bytes.utf8("to " + request.toUtf8()));
    }

    FrameSocket connect() throws IOException {
      return FrameSocket.to(transport.localAddress().orElseThrow());
    }

    @Override
    public void close() {
      transport.close();
    }
  }

  private static NettyTransportBuilder host(NodeId self) {
    return NettyTransport.builder(self)
        .ioThreads(1)
        .compression(Compression.ALWAYS)
        .livenessTimeout(PATIENCE)
        .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  /** Starts host a, and checks the responses of host b to a peer, a stranger and a client. */
  private static NettyTransport open(ServerSocket b) {
    String endpoint = FreePorts.HOST + ":" + b.getLocalPort();
    NettyTransport a = host(A).peer(B, endpoint).build();
    a.start(new RecordingInbound());
    try (Transport.Dialer client = new NettyNetwork().dialer()) {
      List<CompletableFuture<Bytes>> responses =
          List.of(
              a.request(B, Bytes.utf8("peer"), PATIENCE),
              NettyTransport.query(endpoint, Bytes.utf8("stranger"), PATIENCE, Optional.empty()),
              client.request(endpoint, Bytes.utf8("client"), PATIENCE));
      assertThat(responses.stream().map(response -> response.join().toUtf8()))
          .containsExactly("to peer", "to stranger", "to client");
      return a;
    } catch (RuntimeException | AssertionError e) {
      a.close();
      throw e;
    }
  }

  private static void record(Kept kept) throws Exception {
    List<Exchange> exchanges = new CopyOnWriteArrayList<>();
    AtomicInteger connections = new AtomicInteger();
    try (Acceptor b = new Acceptor();
        ServerSocket proxy =
            FrameSocket.listen(
                opener -> forward(opener, b, "" + connections.incrementAndGet(), exchanges));
        NettyTransport a = open(proxy)) {
      a.send(B, PeerMessages.ALL.subList(0, 1)); // One message is too small for compression.
      b.inbound.awaitCount(any -> true, 1);
      a.send(B, PeerMessages.ALL.subList(1, PeerMessages.ALL.size()));
      b.inbound.awaitCount(any -> true, PeerMessages.ALL.size());
    }
    assertThat(PeerMessages.ALL.stream().map(each -> each.message().getClass().getName()))
        .as("the kinds of messages. Add a new kind to PeerMessages")
        .containsAll(
            Stream.of(Message.class.getPermittedSubclasses()).map(Class::getName).toList());
    assertThat(
            exchanges.stream()
                .flatMap(each -> Stream.of(each.request(), each.response()))
                .filter(frame -> !frame.isEmpty())
                .map(FrameSocket::typeOf))
        .as("the types of frames")
        .containsAll(EnumSet.allOf(FrameType.class));
    Exchange.write(kept, "frames", exchanges);
    kept.write("messages", List.of(HexFormat.of().formatHex(Messages.encode(PeerMessages.ALL))));
    kept.write("message-count", List.of(Integer.toString(PeerMessages.ALL.size())));
  }

  /** Notes the exchanges of one connection, and adds a ping after the hello of a peer. */
  private static void forward(
      FrameSocket opener, Acceptor b, String connection, List<Exchange> exchanges)
      throws IOException {
    try (FrameSocket acceptor = b.connect()) {
      while (true) {
        Bytes request = opener.read();
        FrameType type = FrameSocket.typeOf(request);
        if (type == FrameType.MESSAGES || type == FrameType.COMPRESSED_MESSAGES) {
          exchanges.add(new Exchange(connection, request, Bytes.EMPTY));
          acceptor.write(request);
          continue;
        }
        acceptor.write(request);
        Bytes response = acceptor.read();
        exchanges.add(new Exchange(connection, request, response));
        if (type == FrameType.HELLO) {
          exchanges.add(new Exchange(connection, ping(), Bytes.EMPTY));
        }
        opener.write(response);
      }
    }
  }

  private static Bytes ping() {
    ByteBuf frame =
        FrameLayout.frame(
            UnpooledByteBufAllocator.DEFAULT, FrameType.PING, Ping.getDefaultInstance());
    try {
      return Bytes.wrap(ByteBufUtil.getBytes(frame));
    } finally {
      frame.release();
    }
  }

  private Collection<List<Exchange>> connections() throws IOException {
    return Exchange.read(kept, "frames").stream().collect(groupingBy(Exchange::topic)).values();
  }

  @Test
  void acceptorUnderstandsTheRecordedOpeners() throws Exception {
    int count = Integer.parseInt(kept.read("message-count").get(0));
    try (Acceptor b = new Acceptor();
        Closer sockets = Closer.create()) {
      for (List<Exchange> connection : connections()) {
        FrameSocket opener = sockets.register(b.connect());
        for (Exchange exchange : connection) {
          opener.write(exchange.request());
          if (!exchange.response().isEmpty()) {
            assertThat(FrameSocket.typeOf(opener.read()))
                .isEqualTo(FrameSocket.typeOf(exchange.response()));
          }
        }
      }
      assertThat(b.requests).containsExactlyInAnyOrder("peer", "stranger", "client");
      b.inbound.awaitCount(any -> true, count);
      assertThat(b.inbound.received().stream().map(RecordingInbound.Received::message))
          .containsExactlyInAnyOrderElementsOf(PeerMessages.ALL.subList(0, count));
    }
  }

  /** An application's transport negotiates no version, so each release must read what the other writes. */
  @Test
  void messagesForOtherTransportsKeepTheirEncoding() throws IOException {
    List<GroupMessage> messages =
        PeerMessages.ALL.subList(0, Integer.parseInt(kept.read("message-count").get(0)));
    byte[] recorded = HexFormat.of().parseHex(kept.read("messages").get(0));

    assertThat(Messages.decode(recorded)).isEqualTo(messages);
    assertThat(Messages.encode(messages)).isEqualTo(recorded);
  }

  @Test
  void openersUnderstandTheRecordedAcceptor() throws Exception {
    // The recorded responses, by the types of the connection's first frame and of the request.
    Map<List<FrameType>, Bytes> responses = new HashMap<>();
    for (List<Exchange> connection : connections()) {
      FrameType first = FrameSocket.typeOf(connection.get(0).request());
      connection.forEach(each ->
          responses.put(List.of(first, FrameSocket.typeOf(each.request())), each.response()));
    }
    FrameSocket.Handler recorded =
        opener -> {
          FrameType first = FrameSocket.typeOf(opener.read());
          for (FrameType type = first; ; type = FrameSocket.typeOf(opener.read())) {
            opener.write(responses.getOrDefault(List.of(first, type), Bytes.EMPTY));
          }
        };
    try (ServerSocket b = FrameSocket.listen(recorded)) {
      open(b).close();
    }
  }
}
