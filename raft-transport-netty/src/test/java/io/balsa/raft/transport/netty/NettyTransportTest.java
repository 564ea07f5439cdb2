package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftHost;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.transport.netty.wire.FrameType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Behaviour of this transport beyond the contract. */
final class NettyTransportTest {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final long DEADLINE_SECONDS = 20;

  private final List<NettyTransport> opened = new ArrayList<>();

  @AfterEach
  void closeAll() {
    opened.forEach(NettyTransport::close);
  }

  @Test
  void snapshotUsesSeparateConnection() throws Exception {
    RecordingInbound heard = new RecordingInbound();
    NettyTransport b = start(B, heard);
    NettyTransport a = start(A, new RecordingInbound());
    join(a, b);
    await(() -> a.stats().peer(B).orElseThrow().connectionsOpened() == 1, a);

    Message chunk =
        new Message.InstallSnapshotRequest(
            1, SnapshotMeta.NONE, 1, 0, Bytes.utf8("chunk"), true, 0, 0);
    a.send(B, List.of(new GroupMessage(GroupId.DEFAULT, chunk, HostIdentity.NONE)));
    heard.awaitCount(r -> r.message().message().equals(chunk), 1);
    // The snapshot opens two connections: one for itself, and one for heartbeats.
    await(() -> a.stats().peer(B).orElseThrow().connectionsOpened() == 3, a);
  }

  @Test
  void slowPeerLosesOnlyItsOwnMessages() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      NettyTransport a =
          track(builder(A).outboundBytesMax(1 << 20).peer(B, addressOf(listener)).build());
      a.start(new RecordingInbound());
      try (Socket deaf = listener.accept()) {
        var answer = new Handshake(B, 0, () -> 0).accept(Handshake.helloTo(0).build(), Map.of());
        deaf.getOutputStream().write(RawClient.bytes(FrameType.HELLO_ANSWER, answer));
        await(() -> a.stats().peer(B).orElseThrow().connectionsOpened() == 1, a);

        GroupMessage big = ofBytes(100_000);
        await(
            () -> {
              a.send(B, List.of(big));
              return a.stats().peer(B).orElseThrow().messagesDropped() > 100;
            },
            a);
      }
    }
  }

  @Test
  void peerAddressCanChange() throws Exception {
    RecordingInbound before = new RecordingInbound();
    NettyTransport first = start(B, before);
    NettyTransport a = start(A, new RecordingInbound());
    join(a, first);
    sendUntilHeard(a, before);
    first.close();

    RecordingInbound after = new RecordingInbound();
    NettyTransport second = start(B, after);
    join(a, second);
    sendUntilHeard(a, after);
    assertThat(a.stats().peer(B).orElseThrow().connectionsOpened()).isEqualTo(2);
  }

  /** An operator changes a member's address before the member uses it. */
  @Test
  void openConnectionIsKeptWhenTheAddressChanges() throws Exception {
    RecordingInbound heard = new RecordingInbound();
    NettyTransport b = start(B, heard);
    NettyTransport a = start(A, new RecordingInbound());
    join(a, b);
    sendUntilHeard(a, heard);

    a.setPeer(B, new InetSocketAddress("127.0.0.1", 9)); // nothing listens here
    sendUntilHeard(a, heard);
    assertThat(a.stats().peer(B).orElseThrow().connectionsOpened()).isEqualTo(1);
  }

  /** B has moved, and connects before its log contains the new address. A never receives that entry. */
  @Test
  void connectedPeerLearnsTheNewEndpointOfThisHost() throws Exception {
    RecordingInbound heard = inboundOf(new HostIdentity(0xA1, 2));
    NettyTransport b = start(B, heard);
    NettyTransport a = start(A, inboundOf(new HostIdentity(0xA1, 1)));
    a.setEndpoint(B, "127.0.0.1:9"); // nothing listens here
    b.setEndpoint(B, "127.0.0.1:9");
    b.setPeer(A, a.localAddress().orElseThrow());
    await(() -> b.link(A).filter(LinkStatus::outbound).isPresent(), b);

    b.setEndpoint(B, Endpoint.format(b.localAddress().orElseThrow()));
    sendUntilHeard(a, heard);
  }

  /** A has an outdated endpoint of B, at which a host of another cluster now runs under the same name. */
  @Test
  void peerIsFoundAlthoughAForeignHostHasItsNameAndFormerAddress() throws Exception {
    RecordingInbound heard = inboundOf(new HostIdentity(0xA1, 2));
    NettyTransport b = start(B, heard);
    NettyTransport a = start(A, inboundOf(new HostIdentity(0xA1, 1)));
    join(a, start(B, inboundOf(new HostIdentity(0xB2, 3))));

    b.setEndpoint(B, Endpoint.format(b.localAddress().orElseThrow()));
    b.setPeer(A, a.localAddress().orElseThrow());
    sendUntilHeard(a, heard);
  }

  /** A's own peer B is down, and the B of another installation calls. A would join the cluster of any B that it reaches. */
  @Test
  void blankHostDoesNotFollowACallerThatOnlyHasThePeersName() throws Exception {
    NettyTransport foreign = start(B, inboundOf(new HostIdentity(0xB2, 3)));
    NettyTransport a = start(A, new RecordingInbound());
    foreign.setEndpoint(B, Endpoint.format(foreign.localAddress().orElseThrow()));
    foreign.setPeer(A, a.localAddress().orElseThrow());

    try (ServerSocket down = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      a.setPeer(B, addressOf(down));
      await(() -> a.link(B).filter(LinkStatus::inbound).isPresent(), a);
      down.setSoTimeout(5_000);
      for (int attempt = 0; attempt < 3; attempt++) {
        down.accept().close();
      }
    }
    assertThat(a.stats().peer(B).orElseThrow().connectionsOpened()).isZero();
  }

  /** B has moved since A's configuration was written, and A's other peer knows that. */
  @Test
  void blankHostFollowsACallerThatAnotherPeerLists() throws Exception {
    NodeId other = NodeId.of("c");
    RecordingInbound heard = inboundOf(new HostIdentity(0xA1, 2));
    NettyTransport b = start(B, heard);
    NettyTransport c = start(other, inboundOf(new HostIdentity(0xA1, 3)));
    NettyTransport a = start(A, new RecordingInbound());
    for (NettyTransport member : List.of(b, c)) {
      member.setEndpoint(B, Endpoint.format(b.localAddress().orElseThrow()));
      member.setPeer(A, a.localAddress().orElseThrow());
    }
    a.setEndpoint(B, "127.0.0.1:9"); // nothing listens here
    a.setPeer(other, c.localAddress().orElseThrow());

    sendUntilHeard(a, heard);
  }

  private static RecordingInbound inboundOf(HostIdentity identity) {
    RecordingInbound inbound = new RecordingInbound();
    inbound.setIdentity(identity);
    return inbound;
  }

  /** A replaced container keeps its name and has a new address. */
  @Test
  void hostNameIsResolvedAtEachConnectionAttempt() throws Exception {
    RecordingInbound heard = new RecordingInbound();
    NettyTransport b = start(B, heard);
    InetSocketAddress replaced = b.localAddress().orElseThrow();
    AtomicInteger lookups = new AtomicInteger();
    HostResolver resolver =
        host -> {
          assertThat(host).isEqualTo("member_b");
          return switch (lookups.incrementAndGet()) {
            case 1 -> throw new UnknownHostException(host);
            case 2 -> InetAddress.getByName("127.99.99.99"); // nothing listens here
            default -> replaced.getAddress();
          };
        };
    InetSocketAddress name = InetSocketAddress.createUnresolved("member_b", replaced.getPort());
    NettyTransport a = track(builder(A).hostResolver(resolver).peer(B, name).build());
    a.start(new RecordingInbound());
    b.setPeer(A, a.localAddress().orElseThrow());
    sendUntilHeard(a, heard);
    assertThat(lookups).hasValueGreaterThanOrEqualTo(3);
  }

  /** A process that is ending can reset an attempt, and the name of a deleted container can vanish for a while. */
  @Test
  void lossIsReportedIfOnlyALaterAttemptIsRefused() throws Exception {
    RecordingInbound heard = new RecordingInbound();
    NettyTransport b = start(B, heard);
    InetSocketAddress address = b.localAddress().orElseThrow();
    AtomicBoolean failsOnce = new AtomicBoolean();
    HostResolver resolver =
        host -> {
          if (failsOnce.getAndSet(false)) {
            throw new UnknownHostException(host);
          }
          return address.getAddress();
        };
    InetSocketAddress name = InetSocketAddress.createUnresolved("member_b", address.getPort());
    NettyTransport a = track(builder(A).hostResolver(resolver).peer(B, name).build());
    RecordingInbound reports = new RecordingInbound();
    a.start(reports);
    b.setPeer(A, a.localAddress().orElseThrow());
    sendUntilHeard(a, heard);

    failsOnce.set(true);
    b.close();

    reports.awaitUnreachable(B, 1);
  }

  @Test
  void removedPeerReceivesNothing() throws Exception {
    RecordingInbound heard = new RecordingInbound();
    NettyTransport b = start(B, heard);
    NettyTransport a = start(A, new RecordingInbound());
    join(a, b);
    sendUntilHeard(a, heard);

    a.removePeer(B);
    a.send(B, List.of(ofBytes(1), ofBytes(2)));
    assertThat(a.stats().messagesToUnknownPeers()).isEqualTo(2);
    assertThat(a.stats().peers()).isEmpty();
  }

  @Test
  void formerMemberIsContactedOnlyToSendMessages() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 9, InetAddress.getByName("127.0.0.1"))) {
      NettyTransport a = track(builder(A).peer(B, addressOf(listener)).build());
      a.start(new RecordingInbound());
      listener.accept().close();
      listener.accept().close();

      a.releasePeer(B);
      // One more attempt may already be in progress.
      assertThat(countAttempts(listener)).isLessThanOrEqualTo(1);
      a.send(B, List.of(ofBytes(1)));
      assertThat(countAttempts(listener)).isEqualTo(1);
      a.retainPeer(B);
      assertThat(countAttempts(listener)).isPositive();
    }
  }

  /** Closes all new connections until there is none for half a second. */
  private static int countAttempts(ServerSocket listener) throws IOException {
    listener.setSoTimeout(500);
    for (int attempts = 0; ; attempts++) {
      try {
        listener.accept().close();
      } catch (SocketTimeoutException e) {
        return attempts;
      }
    }
  }

  @Test
  void messagesOfAnotherClusterAreIgnored() throws Exception {
    RecordingInbound heard = new RecordingInbound();
    NettyTransport b = track(builder(B).clusterId(2).build());
    b.start(heard);
    NettyTransport a = start(A, new RecordingInbound());
    join(a, b);
    await(
        () -> {
          a.send(B, List.of(ofBytes(1)));
          return b.stats().connectionsRefused() > 2;
        },
        a);
    assertThat(heard.received()).isEmpty();
    assertThat(a.stats().peer(B).orElseThrow().connectionsOpened()).isZero();
  }

  @Test
  void transportCanBeClosedInCallback() throws Exception {
    CountDownLatch closed = new CountDownLatch(1);
    NettyTransport b = track(builder(B).build());
    b.start(
        new Transport.Inbound() {
          @Override
          public void onMessages(NodeId from, List<GroupMessage> messages) {
            b.close();
            closed.countDown();
          }

          @Override
          public void onPeerUnreachable(NodeId peer) {
            throw new AssertionError("nobody left");
          }
        });
    NettyTransport a = start(A, new RecordingInbound());
    join(a, b);
    await(
        () -> {
          a.send(B, List.of(ofBytes(1)));
          return closed.getCount() == 0;
        },
        a);
  }

  @Test
  void deliveryContinuesAfterHostException() throws Exception {
    RecordingInbound heard = new RecordingInbound();
    Predicate<GroupMessage> poison = message -> message.message().term() == 13;
    NettyTransport b = track(builder(B).build());
    b.start(
        new Transport.Inbound() {
          @Override
          public void onMessages(NodeId from, List<GroupMessage> messages) {
            if (messages.stream().anyMatch(poison)) {
              throw new IllegalStateException("on purpose");
            }
            heard.onMessages(from, messages);
          }

          @Override
          public void onPeerUnreachable(NodeId peer) {
            heard.onPeerUnreachable(peer);
          }
        });
    NettyTransport a = start(A, new RecordingInbound());
    join(a, b);
    sendUntilHeard(a, heard);
    a.send(
        B,
        List.of(
            new GroupMessage(GroupId.DEFAULT, new Message.TimeoutNow(13, 0), HostIdentity.NONE)));
    a.send(
        B,
        List.of(
            new GroupMessage(GroupId.DEFAULT, new Message.TimeoutNow(14, 0), HostIdentity.NONE)));
    sendUntilHeard(a, heard);
    assertThat(a.stats().peer(B).orElseThrow().connectionsOpened()).isEqualTo(1);
  }

  @Test
  void listensOnceOwnNameResolvesToThisMachine() throws Exception {
    AtomicInteger lookups = new AtomicInteger();
    HostResolver dns =
        name ->
            switch (lookups.getAndIncrement()) {
              case 0 -> InetAddress.getByName("203.0.113.77"); // the previous container
              case 1 -> throw new UnknownHostException(name);
              default -> InetAddress.getByName("127.0.0.1");
            };
    NettyTransport b = track(builder(B).bind("http://b.example:0").hostResolver(dns).build());
    RecordingInbound heard = new RecordingInbound();
    b.start(heard);
    await(() -> b.localAddress().isPresent(), b);

    NettyTransport a = start(A, new RecordingInbound());
    join(a, b);
    sendUntilHeard(a, heard);
  }

  @Test
  void occupiedPortIsReported() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      NettyTransport a = track(NettyTransport.builder(A).bind(addressOf(taken)).build());
      assertThatThrownBy(() -> a.start(new RecordingInbound()))
          .isInstanceOf(InvalidConfigException.class)
          .hasMessageContaining("can't listen on 127.0.0.1:" + taken.getLocalPort())
          .hasMessageContaining("in use");
    }
  }

  @Test
  void hostRefusesCommandsThatDoNotFitIntoAFrame() {
    RaftHost.Builder host =
        RaftHost.builder(A)
            .config(RaftConfig.builder().commandBytesMax(64 << 20).build())
            .transport(builder(A).build())
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore());

    assertThatThrownBy(() -> host.start().close())
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll("commandBytesMax", "frameBytesMax");
  }

  @Test
  void invalidSettingsAreRejected() {
    assertThatThrownBy(() -> NettyTransport.builder(A).build())
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("no address to listen on");
    assertThatThrownBy(() -> builder(A).frameBytesMax(1).build())
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("frameBytesMax must be from 4096");
    assertThatThrownBy(() -> builder(A).connectTimeout(Duration.ZERO).build())
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("connectTimeout");
  }

  private NettyTransport start(NodeId self, RecordingInbound inbound) {
    NettyTransport transport = track(builder(self).build());
    transport.start(inbound);
    return transport;
  }

  private static NettyTransportBuilder builder(NodeId self) {
    return NettyTransport.builder(self).bind(new InetSocketAddress("127.0.0.1", 0));
  }

  private NettyTransport track(NettyTransport transport) {
    opened.add(transport);
    return transport;
  }

  private static void join(NettyTransport a, NettyTransport b) {
    b.setPeer(A, a.localAddress().orElseThrow());
    a.setPeer(B, b.localAddress().orElseThrow());
  }

  private static void sendUntilHeard(NettyTransport a, RecordingInbound heard) throws Exception {
    int before = heard.received().size();
    await(
        () -> {
          a.send(
              B,
              List.of(
                  new GroupMessage(
                      GroupId.DEFAULT, new Message.TimeoutNow(1, 0), HostIdentity.NONE)));
          return heard.received().size() > before;
        },
        a);
  }

  private static InetSocketAddress addressOf(ServerSocket socket) {
    return new InetSocketAddress("127.0.0.1", socket.getLocalPort());
  }

  private static GroupMessage ofBytes(int bytes) {
    Message message = new Message.ProposeRequest(1, 1, List.of(Bytes.wrap(new byte[bytes])));
    return new GroupMessage(GroupId.DEFAULT, message, HostIdentity.NONE);
  }

  private interface Condition {
    boolean holds() throws Exception;
  }

  private static void await(Condition condition, NettyTransport shown) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
    CountDownLatch never = new CountDownLatch(1);
    while (!condition.holds()) {
      if (System.nanoTime() > deadline || never.await(1, TimeUnit.MILLISECONDS)) {
        throw new AssertionError("timed out: " + shown.stats());
      }
    }
  }
}
