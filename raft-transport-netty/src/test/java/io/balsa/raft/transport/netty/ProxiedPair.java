package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Two connected transports. A reaches B through a proxy; B echoes requests, and has a long liveness timeout. */
final class ProxiedPair implements AutoCloseable {
  static final NodeId A = NodeId.of("a");
  static final NodeId B = NodeId.of("b");
  static final Duration PATIENCE = Duration.ofSeconds(20);

  final RecordingInbound heardByB = new RecordingInbound();
  final NettyTransport a;
  final NettyTransport b;
  final FaultyProxy proxy;

  ProxiedPair(Duration livenessTimeoutOfA) throws IOException {
    this(livenessTimeoutOfA, Compression.AUTO, Compression.AUTO);
  }

  ProxiedPair(Duration livenessTimeoutOfA, Compression ofA, Compression ofB) throws IOException {
    this(livenessTimeoutOfA, ofA, ofB, Optional.empty());
  }

  ProxiedPair(
      Duration livenessTimeoutOfA, Compression ofA, Compression ofB, Optional<TlsContexts> tls)
      throws IOException {
    a = start(A, livenessTimeoutOfA, ofA, tls, new RecordingInbound());
    b = start(B, Duration.ofHours(1), ofB, tls, heardByB);
    b.setRequestHandler((from, request) -> CompletableFuture.completedFuture(request));
    proxy = new FaultyProxy(b.localAddress().orElseThrow());
    b.setPeer(A, a.localAddress().orElseThrow());
    a.setPeer(B, proxy.address());
    await(() -> a.isConnected(B));
  }

  private static NettyTransport start(
      NodeId self,
      Duration timeout,
      Compression compression,
      Optional<TlsContexts> tls,
      RecordingInbound inbound) {
    NettyTransportBuilder builder =
        NettyTransport.builder(self)
            .bind(new InetSocketAddress("127.0.0.1", 0))
            .livenessTimeout(timeout)
            .compression(compression);
    // Both nodes have the same certificate.
    tls.ifPresent(shared -> builder.tls(shared).peerIdentity(PeerIdentity.any()));
    NettyTransport transport = builder.build();
    transport.start(inbound);
    return transport;
  }

  void send(Message message) {
    a.send(B, List.of(new GroupMessage(GroupId.DEFAULT, message, HostIdentity.NONE)));
  }

  CompletableFuture<Bytes> request(Bytes request) {
    return a.request(B, request, PATIENCE);
  }

  long connectionsOpenedByA() {
    return a.stats().peer(B).orElseThrow().connectionsOpened();
  }

  static Message proposal(int bytes) {
    return new Message.ProposeRequest(1, 1, List.of(Bytes.wrap(new byte[bytes])));
  }

  static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() > deadline) {
        throw new AssertionError("condition not met within " + PATIENCE);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
  }

  @Override
  public void close() throws IOException {
    a.close();
    b.close();
    proxy.close();
  }
}
