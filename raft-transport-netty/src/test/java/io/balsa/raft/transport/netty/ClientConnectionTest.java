package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.ClientHandler;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TestAuthority;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.proto.WireRequest;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Connections of clients: what they can do, and their limits. */
@Timeout(60)
final class ClientConnectionTest {
  private static final NodeId A = NodeId.of("a");
  private static final Bytes HI = Bytes.utf8("hi");
  private static final ClientHandler ECHO =
      (client, request) -> CompletableFuture.completedFuture(request);

  private final NettyTransportBuilder builder =
      NettyTransport.builder(A).bind(new InetSocketAddress("127.0.0.1", 0));
  private final RecordingInbound inbound = new RecordingInbound();
  private final Transport.Dialer dialer = new NettyNetwork().dialer();

  @SuppressWarnings("NullAway.Init") // Each test calls start.
  private NettyTransport host;

  @AfterEach
  void close() {
    dialer.close();
    host.close();
  }

  private NettyTransport start() {
    host = builder.build();
    host.start(inbound);
    return host;
  }

  private CompletableFuture<Bytes> send(Transport.Dialer from, Bytes request) {
    return from.request(
        Endpoint.format(host.localAddress().orElseThrow()), request, Duration.ofSeconds(30));
  }

  private void assertUnsent(Transport.Dialer from, Bytes request, String why) {
    assertThatThrownBy(send(from, request)::join)
        .hasCauseInstanceOf(ConnectException.class)
        .hasMessageContaining(why);
  }

  @Test
  void pipelinedRequestsAreAnsweredInAnyOrder() {
    CompletableFuture<Void> allArrived = new CompletableFuture<>();
    start()
        .serveClients((client, request) -> {
          if (request.getLong(0) == 999) {
            allArrived.complete(null);
          }
          return allArrived.thenApply(done -> request);
        });
    List<Bytes> requests = LongStream.range(0, 1000).mapToObj(Bytes::ofLong).toList();
    var responses = requests.stream().map(request -> send(dialer, request)).toList();
    assertThat(responses.stream().map(CompletableFuture::join)).isEqualTo(requests);
  }

  @Test
  void disconnectEndsTheConnection() {
    start().serveClients((client, request) -> new CompletableFuture<>());
    var response = send(dialer, HI);
    dialer.disconnect(Endpoint.format(host.localAddress().orElseThrow()));
    assertThatThrownBy(response::join).hasMessageContaining("disconnected");
  }

  @Test
  void clientsAreRefusedByDefault() {
    start();
    assertUnsent(dialer, HI, "doesn't serve clients");
  }

  @Test
  void clientOfAnotherClusterIsRefused() {
    builder.clusterId(7);
    start().serveClients(ECHO);
    assertUnsent(dialer, HI, "cluster ID mismatch: 0 instead of 7");
  }

  @Test
  void connectionsAreLimited() {
    builder.clientsMax(1);
    start().serveClients(ECHO);
    assertThat(send(dialer, Bytes.EMPTY).join()).isEqualTo(Bytes.EMPTY);
    try (Transport.Dialer second = new NettyNetwork().dialer()) {
      assertUnsent(second, HI, "clientsMax");
    }
  }

  @Test
  void requestsAndResponsesBeyondTheMemoryFailAlone() {
    Bytes large = Bytes.wrap(new byte[600_000]);
    CompletableFuture<Bytes> held = new CompletableFuture<>();
    builder.clientBytesMax(1_000_000);
    start()
        .serveClients((client, request) ->
            request.equals(HI) ? CompletableFuture.completedFuture(large) : held);
    var first = send(dialer, large);
    assertUnsent(dialer, large, "clientBytesMax");
    assertThatThrownBy(send(dialer, HI)::join).hasCauseExactlyInstanceOf(IOException.class);
    held.complete(HI);
    assertThat(first.join()).isEqualTo(HI);
    assertThat(send(dialer, HI).join()).isEqualTo(large);
    assertThat(send(dialer, large).join()).isEqualTo(HI);
  }

  @Test
  void lostConnectionLeavesTheOutcomeUnknown() {
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    start()
        .serveClients((client, request) -> {
          arrived.complete(null);
          return new CompletableFuture<>();
        });
    var response = send(dialer, HI);
    arrived.join();
    host.close();
    assertThatThrownBy(response::join).hasCauseExactlyInstanceOf(IOException.class);
  }

  @Test
  void framesOfMembersCloseTheConnection() throws IOException {
    start().serveClients(ECHO);
    try (RawClient client = new RawClient(host.localAddress().orElseThrow())) {
      client.send(FrameType.CLIENT_HELLO, Handshake.helloTo(0).build());
      assertThat(WireResponse.parseFrom(client.readAnswer().toByteString()))
          .isEqualTo(
              WireResponse.newBuilder()
                  .setProtocolVersion(ProtocolVersions.supported().newest())
                  .build());
      client.send(FrameType.MESSAGES, WireRequest.newBuilder().setId(1).build());
      assertThat(client.bodyBytesUntilClosed()).isZero();
    }
  }

  @Test
  void certificateIdentifiesClientButMakesNoMember(@TempDir Path directory) throws Exception {
    TestAuthority ca = new TestAuthority(directory, "ca");
    builder.tls(ReloadingTls.load(ca.settings(ca.issue("a")).build())).bind("http://127.0.0.1:0");
    try (NettyTransport unchecked = builder.peerIdentity(PeerIdentity.any()).build()) {
      assertThatThrownBy(() -> unchecked.serveClients(ECHO)).hasMessageContaining("peerIdentity");
    }
    builder.peerIdentity(PeerIdentity.commonName());
    start()
        .serveClients((client, request) ->
            CompletableFuture.completedFuture(Bytes.utf8(client.name().orElse("nobody"))));
    try (Transport.Dialer app =
        NettyNetwork.tls(ReloadingTls.load(ca.settings(ca.issue("app")).build())).dialer()) {
      assertThat(send(app, HI).join().toUtf8()).isEqualTo("app");
    }
    assertUnsent(dialer, HI, "requires TLS");
  }

  @Test
  void clientCannotIntroduceItselfAsNewMember() throws IOException {
    builder.unknownPeerHandler(
        new UnknownPeerHandler() {
          @Override
          public boolean admits(NodeId node, boolean isOfThisCluster) {
            return true;
          }
        });
    start().serveClients(ECHO);
    assertThat(refusalOf("app", 0)).contains("isn't a member");
  }

  @Test
  void withoutPeerIdentityHostsOfTheSameClusterIntroduceThemselves() throws IOException {
    start().serveClients(ECHO);
    assertThat(refusalOf("b", 0)).contains("isn't a member");
    inbound.setIdentity(new HostIdentity(7, 7));
    assertThat(refusalOf("b", 0)).contains("isn't a member");
    assertThat(refusalOf("b", 8)).contains("cluster");
    assertThat(refusalOf("b", 7)).isEmpty();
    host.removePeer(NodeId.of("b"));
    assertThat(refusalOf("b", 7)).contains("isn't a member");
  }

  @ParameterizedTest
  @CsvSource({
    "secret, secret, host-b, host-b, true",
    "secret, guess, host-b, host-b, false",
    "secret, '', host-b, host-b, false",
    "'', '', host-b, host-b, false",
    "secret, secret, host-b, app, false",
    "secret, secret, app, app, false",
    "secret second, secret, host-b, host-b, false",
    "secret second third, secret second, host-b, host-b, false",
    "secret second, secret other, host-b, host-b, false",
    "secret second, secret second, host-b, host-b, true",
    "secret second, secret second third, host-b, host-b, true",
    "secret, secret second, host-b, host-b, true"
  })
  void withPeerIdentityStrangerNeedsTheSecretAndItsOwnCertificate(
      String secret,
      String strangersSecret,
      String claimedName,
      String certificate,
      boolean isAdmitted,
      @TempDir Path directory)
      throws Exception {
    TestAuthority ca = new TestAuthority(directory, "ca");
    builder
        .tls(ReloadingTls.load(ca.settings(ca.issue("a")).build()))
        .peerIdentity((presented, node) ->
            node.value().startsWith("host-") && PeerIdentity.commonName().matches(presented, node));
    host = builder.build();
    host.start(new HostWithSecrets(secret));
    NodeId name = NodeId.of(claimedName);
    try (NettyTransport stranger =
        NettyTransport.builder(name)
            .bind(new InetSocketAddress("127.0.0.1", 0))
            .tls(ReloadingTls.load(ca.settings(ca.issue(certificate)).build()))
            .build()) {
      stranger.setEndpoint(name, "127.0.0.1:9");
      stranger.setPeer(A, host.localAddress().orElseThrow());
      stranger.start(new HostWithSecrets(strangersSecret));
      assertThatThrownBy(stranger.request(A, HI, Duration.ofSeconds(30))::join)
          .hasMessageContaining(isAdmitted ? "handler" : "isn't a member");
      assertThat(host.stats().peers()).hasSize(isAdmitted ? 1 : 0);
    }
  }

  /** @param secrets oldest first, separated by spaces */
  private record HostWithSecrets(String secrets) implements Transport.Inbound {
    @Override
    public Bytes clusterSecret() {
      return Bytes.utf8(secrets.split(" ", -1)[0]);
    }

    @Override
    public List<Bytes> laterClusterSecrets() {
      return Stream.of(secrets.split(" ", -1)).skip(1).map(Bytes::utf8).toList();
    }

    @Override
    public HostIdentity identity() {
      return new HostIdentity(7, 7);
    }

    @Override
    public void onMessages(NodeId from, List<GroupMessage> messages) {}

    @Override
    public void onPeerUnreachable(NodeId peer) {}
  }

  private String refusalOf(String node, long cluster) throws IOException {
    try (RawClient client = new RawClient(host.localAddress().orElseThrow())) {
      client.send(
          FrameType.HELLO,
          new Handshake(NodeId.of(node), 0, () -> cluster)
              .hello(A, ConnectionPurpose.MESSAGES, "127.0.0.1:9"));
      return client.readAnswer().getRefusalText();
    }
  }
}
