package io.balsa.raft.transport.netty;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TestAuthority;
import io.balsa.raft.transport.netty.tls.TestAuthority.Issued;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Authentication and encryption between hosts. */
@Timeout(60)
final class TlsTransportTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final NodeId C = NodeId.of("c");
  private static final long DEADLINE_SECONDS = 20;

  private final Logger logger = (Logger) LoggerFactory.getLogger("io.balsa.raft.transport.netty");
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final List<NettyTransport> opened = new ArrayList<>();

  @TempDir private Path directory;
  private TestAuthority authority;

  @BeforeEach
  void captureLog() throws Exception {
    authority = new TestAuthority(directory, "ca");
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
    logger.setAdditive(false);
    logger.setLevel(Level.INFO);
  }

  @AfterEach
  void closeAll() {
    opened.forEach(NettyTransport::close);
    logger.setLevel(null);
    logger.setAdditive(true);
    logger.detachAppender(log);
  }

  @Test
  void certificatesAreReplacedWithoutLosingConnections() throws Exception {
    Issued certificate = authority.issue("host");
    ReloadingTls tls = ReloadingTls.load(authority.settings(certificate).build());
    RecordingInbound heard = new RecordingInbound();
    NettyTransport a =
        start(builder(A).tls(tls).peerIdentity(PeerIdentity.any()), new RecordingInbound());
    NettyTransport b = start(builder(B).tls(tls).peerIdentity(PeerIdentity.any()), heard);
    connect(a, b);
    sendAndAwait(a, heard);

    TestAuthority next = new TestAuthority(directory, "next-ca");
    Issued renewed = next.issue("renewed");
    Files.copy(renewed.certificate(), certificate.certificate(), REPLACE_EXISTING);
    sendAndAwait(a, heard);
    Files.writeString(authority.file(), Files.readString(next.file()), StandardOpenOption.APPEND);
    Files.copy(renewed.key(), certificate.key(), REPLACE_EXISTING);
    sendAndAwait(a, heard);

    // A host with a certificate of the new CA joins, which the other hosts didn't trust before.
    TlsContexts ofC = ReloadingTls.load(next.settings(next.issue("c")).build());
    NettyTransport c = start(builder(C).tls(ofC).peerIdentity(PeerIdentity.any()), inbound());
    c.setPeer(A, a.localAddress().orElseThrow());
    a.setPeer(C, c.localAddress().orElseThrow());
    await(() -> a.isConnected(C) && c.isConnected(A));
    sendAndAwait(a, heard);
    PeerStats toB = a.stats().peer(B).orElseThrow();
    assertThat(toB.connectionsOpened()).isEqualTo(1);
    assertThat(toB.messagesDropped()).isZero();

    // Without the old CA, the hosts connect again with their new certificates.
    Files.copy(next.file(), authority.file(), REPLACE_EXISTING);
    await(() -> a.stats().peer(B).orElseThrow().connectionsOpened() > 1);
    sendAndAwait(a, heard);
    assertThat(a.stats().peer(C).orElseThrow().connectionsOpened()).isEqualTo(1);
  }

  @Test
  void revokedHostIsDisconnectedInBothDirections() throws Exception {
    Issued ofA = authority.issue("a");
    TlsContexts ofB =
        ReloadingTls.load(
            authority.settings(authority.issue("b")).revocationList(authority.revoke()).build());
    NettyTransport a =
        start(builder(A).tls(ReloadingTls.load(authority.settings(ofA).build())), inbound());
    NettyTransport b = start(builder(B).tls(ofB), inbound());
    connect(a, b);
    await(() -> a.isConnected(B) && b.isConnected(A));

    authority.revoke(ofA.bundle().getCertificate());

    await(() -> !a.isConnected(B) && !b.isConnected(A));
    awaitLog("closing the TLS connection", "CN=a", "was revoked");
  }

  @Test
  void nodeCannotUseCertificateOfAnotherNode() throws Exception {
    TlsContexts ofA = tls("a");
    NettyTransport b = start(builder(B).tls(tls("b")), inbound());
    NettyTransport impostor = start(builder(C).tls(ofA), inbound());
    impostor.setPeer(B, b.localAddress().orElseThrow());
    b.setPeer(C, new InetSocketAddress("127.0.0.1", 9));
    awaitLog("b: refused a connection from", "certificate CN=a (serial", "doesn't belong to c");
    awaitLog("c: can't connect to peer b", "certificate CN=a (serial");

    b.setPeer(C, impostor.localAddress().orElseThrow());
    awaitLog("b: can't connect to peer c", "certificate CN=a (serial", "doesn't belong to c");
    assertThat(b.isConnected(C)).isFalse();
  }

  @Test
  void hostOfUnknownAuthorityIsRefused() throws Exception {
    NettyTransport b = start(builder(B).tls(tls("b")), inbound());
    TestAuthority other = new TestAuthority(directory, "other-ca");
    TlsContexts foreign = ReloadingTls.load(other.settings(other.issue("a")).build());
    NettyTransport a = start(builder(A).tls(foreign), inbound());
    connect(a, b);
    awaitLog(
        "a: can't connect to peer b", "was issued by CN=ca, which isn't among the trusted CAs");
    awaitLog("b: can't connect to peer a", "was issued by CN=other-ca, which isn't among");
    awaitLog("b: refused a connection", "the other host");
    assertThat(a.isConnected(B) || b.isConnected(A)).isFalse();
    await(() -> a.link(B).orElseThrow().failure() == LinkStatus.Failure.TLS);
  }

  @Test
  void mixtureOfTlsAndPlaintextIsExplained() throws Exception {
    NettyTransport encrypted = start(builder(A).tls(tls("a")), inbound());
    NettyTransport plain = start(builder(B), inbound());
    connect(encrypted, plain);
    awaitLog("a: refused a connection", "the other host doesn't use TLS on this connection");
    awaitLog("a: can't connect to peer b", "that it doesn't use TLS");
    awaitLog("b: refused a connection", "the other host uses TLS, but this port doesn't");
    awaitLog("b: can't connect to peer a", "before it answered");
  }

  @Test
  void tlsIsIntroducedStepByStep() throws Exception {
    List<NettyTransportBuilder> steps =
        List.of(
            builder(A),
            builder(B).tls(tls("b")).tlsMode(TlsMode.ACCEPT),
            builder(A).tls(tls("a")).tlsMode(TlsMode.PREFER),
            builder(B).tls(tls("b")).peerIdentity(PeerIdentity.commonName()));
    NettyTransport earlier = start(steps.get(0), inbound());
    for (int i = 1; i < steps.size(); i++) {
      NettyTransport next = start(steps.get(i), inbound());
      boolean earlierIsA = i % 2 == 1;
      NettyTransport a = earlierIsA ? earlier : next;
      NettyTransport b = earlierIsA ? next : earlier;
      connect(a, b);
      await(() -> a.isConnected(B) && b.isConnected(A));
      earlier = next;
    }
  }

  @Test
  void clientAddressMustMatchCertificate() throws Exception {
    Issued elsewhere = authority.issue("a", builder -> builder.addSanIpAddress("10.9.8.7"));
    TlsContexts ofA = ReloadingTls.load(authority.settings(elsewhere).build());
    NettyTransport b = start(builder(B).tls(tls("b")).verifyClientAddresses(true), inbound());
    NettyTransport a = start(builder(A).tls(ofA), inbound());
    connect(a, b);
    awaitLog("b: refused a connection", "isn't valid for the client's address 127.0.0.1");
    assertThat(a.isConnected(B)).isFalse();
  }

  @Test
  void queriesAreEncrypted() throws Exception {
    UnknownPeerHandler echo =
        new UnknownPeerHandler() {
          @Override
          public CompletableFuture<Bytes> answer(Bytes question) {
            return CompletableFuture.completedFuture(question);
          }
        };
    NettyTransport b =
        start(
            builder(B).tls(tls("b")).verifyClientAddresses(true).unknownPeerHandler(echo),
            inbound());
    InetSocketAddress address = b.localAddress().orElseThrow();
    assertThat(query(address, Optional.of(tls("a")))).isEqualTo(Bytes.utf8("q"));

    assertThatThrownBy(() -> query(address, Optional.empty()))
        .hasCauseInstanceOf(IOException.class);
    TestAuthority other = new TestAuthority(directory, "other-ca");
    TlsContexts stranger = ReloadingTls.load(other.settings(other.issue("x")).build());
    assertThatThrownBy(() -> query(address, Optional.of(stranger)))
        .hasMessageContaining("isn't among the trusted CAs");
  }

  private static Bytes query(InetSocketAddress address, Optional<TlsContexts> tls)
      throws Exception {
    Duration timeout = Duration.ofSeconds(DEADLINE_SECONDS);
    return NettyTransport.query(Endpoint.format(address), Bytes.utf8("q"), timeout, tls).get();
  }

  @Test
  void certificateChecksNeedTls() {
    assertThatThrownBy(() -> builder(A).peerIdentity(PeerIdentity.commonName()).build())
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("need certificates");
  }

  private TlsContexts tls(String commonName) throws Exception {
    return ReloadingTls.load(authority.settings(authority.issue(commonName)).build());
  }

  private static RecordingInbound inbound() {
    return new RecordingInbound();
  }

  private static NettyTransportBuilder builder(NodeId self) {
    return NettyTransport.builder(self).bind(new InetSocketAddress("127.0.0.1", 0));
  }

  private NettyTransport start(NettyTransportBuilder builder, RecordingInbound inbound) {
    NettyTransport transport = builder.build();
    opened.add(transport);
    transport.start(inbound);
    return transport;
  }

  private static void connect(NettyTransport a, NettyTransport b) {
    b.setPeer(A, a.localAddress().orElseThrow());
    a.setPeer(B, b.localAddress().orElseThrow());
  }

  private void sendAndAwait(NettyTransport a, RecordingInbound heard) throws Exception {
    int before = heard.received().size();
    int count = 100;
    for (int i = 0; i < count; i++) {
      a.send(
          B,
          List.of(
              new GroupMessage(GroupId.DEFAULT, new Message.TimeoutNow(i, 0), HostIdentity.NONE)));
    }
    await(() -> heard.received().size() == before + count);
  }

  /** Waits for a log line that contains all parts. */
  private void awaitLog(String... parts) throws Exception {
    await(() ->
        log.list.stream()
            .map(ILoggingEvent::getFormattedMessage)
            .anyMatch(line -> List.of(parts).stream().allMatch(line::contains)));
  }

  private interface Condition {
    boolean holds() throws Exception;
  }

  private void await(Condition condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
    CountDownLatch never = new CountDownLatch(1);
    while (!condition.holds()) {
      if (System.nanoTime() > deadline || never.await(1, TimeUnit.MILLISECONDS)) {
        throw new AssertionError("timed out; the log is: " + log.list);
      }
    }
  }
}
