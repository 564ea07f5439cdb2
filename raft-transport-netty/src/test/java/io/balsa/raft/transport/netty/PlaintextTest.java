package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TestAuthority;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Plaintext outside loopback needs a choice. The wildcard address stands for such an address, because it leads to this machine. */
@Timeout(60)
final class PlaintextTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final String BOTH_WAYS =
      "(?s).*outside loopback.*NettyNetwork.tls.*NettyNetwork.plaintext.*";

  private final List<NettyTransport> opened = new ArrayList<>();

  @AfterEach
  void closeAll() {
    opened.forEach(NettyTransport::close);
  }

  @Test
  void listenerIsJudgedByItsAddressAndNotByItsName() {
    assertRefused(() -> start(NettyTransport.builder(A).bind("http://0.0.0.0:0")));
    assertRefused(() -> start(local(A).bind("http://localhost:0").hostResolver(_ -> wildcard())));
    var named =
        local(A).bind("http://a.example:0").hostResolver(_ -> InetAddress.getLoopbackAddress());
    assertThat(start(named).localAddress()).isPresent();
  }

  @Test
  void nameThatResolvesLaterIsJudgedThen() throws InterruptedException {
    CountDownLatch lookups = new CountDownLatch(3);
    HostResolver dns =
        name -> {
          lookups.countDown();
          if (lookups.getCount() == 2) {
            throw new UnknownHostException(name);
          }
          return wildcard();
        };
    NettyTransport late = start(local(A).bind("http://a.example:0").hostResolver(dns));
    while (late.localAddress().isEmpty() && lookups.getCount() > 0) {
      var _ = lookups.await(10, TimeUnit.MILLISECONDS);
    }
    assertThat(late.localAddress()).isEmpty();
  }

  @Test
  void peerOutsideLoopbackIsNotCalled() {
    int port = start(local(B)).localAddress().orElseThrow().getPort();
    assertRefused(() -> start(local(A).peer(B, "0.0.0.0:" + port)));

    NettyTransport a = start(local(A).peer(B, "b.example:" + port).hostResolver(_ -> wildcard()));
    while (!a.isConnected(B) && a.link(B).orElseThrow().error().isEmpty()) {
      assertThatThrownBy(a.request(B, Bytes.EMPTY, Duration.ofSeconds(30))::join).isNotNull();
    }
    assertThat(a.link(B).orElseThrow().error()).matches(BOTH_WAYS);
  }

  @Test
  void clientCallsNoHostOutsideLoopback() {
    NettyTransport host = start(local(A));
    host.serveClients((client, request) -> CompletableFuture.completedFuture(request));
    int port = host.localAddress().orElseThrow().getPort();
    try (Dialer dialer = new NettyNetwork().dialer()) {
      dialer.checkEndpoint("localhost:" + port);
      assertRefused(() -> dialer.checkEndpoint("0.0.0.0:" + port));
      // Hosts also name endpoints that aren't among the seeds.
      assertThatThrownBy(
              dialer.request("0.0.0.0:" + port, Bytes.ofLong(1), Duration.ofSeconds(30))::join)
          .hasMessageMatching(BOTH_WAYS);
    }
  }

  @Test
  void choiceAllowsAllAddresses() {
    NettyTransport host = start(local(A).bind("http://0.0.0.0:0").allowPlaintext());
    host.serveClients((client, request) -> CompletableFuture.completedFuture(request));
    String endpoint = "0.0.0.0:" + host.localAddress().orElseThrow().getPort();
    try (Dialer dialer = NettyNetwork.plaintext().dialer()) {
      dialer.checkEndpoint(endpoint);
      assertThat(dialer.request(endpoint, Bytes.ofLong(1), Duration.ofSeconds(30)).join())
          .isEqualTo(Bytes.ofLong(1));
    }
  }

  @Test
  void tlsNeedsNoChoiceUnlessTheListenerAlsoAcceptsPlaintext(@TempDir Path directory)
      throws Exception {
    TestAuthority ca = new TestAuthority(directory, "ca");
    var builder = local(A).tls(ReloadingTls.load(ca.settings(ca.issue("a")).build()));
    assertThat(start(builder.bind("https://0.0.0.0:0")).localAddress()).isPresent();
    assertRefused(() -> start(builder.bind("http://0.0.0.0:0")));
    assertThat(start(builder.tlsMode(TlsMode.ACCEPT)).localAddress()).isPresent();
  }

  private static void assertRefused(ThrowingCallable start) {
    assertThatThrownBy(start)
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageMatching(BOTH_WAYS);
  }

  private static InetAddress wildcard() throws UnknownHostException {
    return InetAddress.getByAddress(new byte[4]);
  }

  private static NettyTransportBuilder local(NodeId self) {
    return NettyTransport.builder(self).bind("http://127.0.0.1:0");
  }

  private NettyTransport start(NettyTransportBuilder builder) {
    NettyTransport transport = builder.build();
    opened.add(transport);
    transport.start(new RecordingInbound());
    return transport;
  }
}
