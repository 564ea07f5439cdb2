package io.balsa.raft.transport.netty;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.transport.netty.Handshake.Caller;
import io.balsa.raft.transport.netty.wire.proto.Hello;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Accepts inbound connections: one per peer and purpose, and a limited number of handshakes and queries at a time.
 * Thread-safe.
 */
final class Acceptor {
  static final int HANDSHAKES_MAX = 256;

  /**
   * The maximum number of queries that are answered at a time. They have their own limit, because they can take much longer than
   * a handshake and must not delay the peers.
   */
  static final int QUERIES_MAX = 64;

  /** Once this host has this many peers, it accepts a new node only if one of its peers lists that node as a member. */
  private static final int INTRODUCED_PEERS_MAX = 256;

  private final NodeLog log;
  private final ConnectionSettings settings;
  private final Map<NodeId, Peer> peers;
  private final BiConsumer<NodeId, String> addPeer;
  private final Map<Caller, Channel> admitted = new ConcurrentHashMap<>();

  /** All open inbound connections, including those in the handshake. */
  private final Set<Channel> open = ConcurrentHashMap.newKeySet();

  /** The peers that the application has removed. They aren't accepted again merely by connecting. */
  private final Set<NodeId> removed = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;
  private final AtomicInteger handshakes = new AtomicInteger();
  private final AtomicInteger queries = new AtomicInteger();
  private final RefusedConnections refused;
  private final ClientAdmission clients;

  /**
   * @param peers the peers that may connect; the transport adds and removes them at run time
   * @param addPeer adds a peer with its endpoint to {@code peers}
   */
  Acceptor(
      ConnectionSettings settings, Map<NodeId, Peer> peers, BiConsumer<NodeId, String> addPeer) {
    this.log = settings.config().names().log(Acceptor.class);
    this.settings = settings;
    this.peers = peers;
    this.addPeer = addPeer;
    this.clients =
        new ClientAdmission(settings.config().clientsMax(), settings.config().clientBytesMax());
    this.refused = new RefusedConnections(settings.config());
  }

  ChannelHandler childHandler(Address listener) {
    return ConnectionPipeline.endingWith(
        settings.security().inbound(listener),
        frames -> new InboundConnection(this, settings, frames));
  }

  /**
   * Returns whether the node is a peer, or becomes one: because the other peers know it as a member, or because it
   * may introduce itself.
   */
  boolean isKnown(NodeId node, Hello hello, Channel channel) {
    if (peers.containsKey(node)) {
      return true;
    }
    NodeId self = settings.config().self();
    if (node.equals(self) || settings.unknownPeers().wasRemoved(node)) {
      return false;
    }

    Optional<String> endpoint = settings.endpoints().fromPeers(node);
    if (endpoint.flatMap(Endpoint::find).isPresent()) {
      log.info("{}: learned from a peer that {} is a member at {}", self, node, endpoint.get());
      addPeer.accept(node, endpoint.get());
      return true;
    }
    String claimedEndpoint = hello.getEndpoint();
    if (Endpoint.find(claimedEndpoint).isEmpty()
        || peers.size() >= INTRODUCED_PEERS_MAX
        || settings.security().checkIdentity(channel, node).isPresent()
        || !mayIntroduceItself(node, hello)) {
      return false;
    }
    log.info("{}: accepting {} at {}, which may be a new member", self, node, claimedEndpoint);
    addPeer.accept(node, claimedEndpoint);
    Optional.ofNullable(peers.get(node)).ifPresent(Peer::release); // until a membership lists it
    return true;
  }

  /**
   * Returns whether to accept a node that is unknown to this host and its peers. This host's disk may have been rolled back to
   * before the node was added, and only the node's messages can reveal that (decision 85).
   */
  private boolean mayIntroduceItself(NodeId node, Hello hello) {
    boolean isHost = !removed.contains(node) && isHostOfThisCluster(hello);
    return (isHost || clients.handler().isEmpty()) && settings.unknownPeers().admits(node, isHost);
  }

  /**
   * Returns whether the caller has this cluster's id and, if a {@link PeerIdentity} is set, proves that it knows the cluster
   * secret. The proof tells hosts from clients with valid certificates. Without a {@code PeerIdentity}, it would add nothing,
   * because any caller can act as any member.
   */
  private boolean isHostOfThisCluster(Hello hello) {
    return hello.getCluster() != NO_CLUSTER
        && hello.getCluster() == settings.deliveries().cluster()
        && (settings.security().identity().isEmpty()
            || HostProof.isValid(hello, settings.deliveries()));
  }

  /**
   * Registers a new connection. Returns false if the caller must close the connection, because the transport is closed
   * or too many handshakes are in progress. Otherwise, the caller must call {@link #handshakeEnded} later.
   */
  boolean handshakeStarted(Channel channel) {
    open.add(channel);
    if (closed) {
      return false;
    }
    if (handshakes.incrementAndGet() > HANDSHAKES_MAX) {
      handshakes.decrementAndGet();
      refused.add();
      return false;
    }
    return true;
  }

  /** Must be called once per handshake, when the connection is admitted, refused or closed. */
  void handshakeEnded() {
    handshakes.decrementAndGet();
  }

  /** Returns false if too many queries are being answered. Otherwise, the caller must call {@link #queryEnded} later. */
  boolean queryStarted() {
    if (queries.incrementAndGet() > QUERIES_MAX) {
      queries.decrementAndGet();
      return false;
    }
    return true;
  }

  /** Must be called once per query, when the query is answered or its connection is closed. */
  void queryEnded() {
    queries.decrementAndGet();
  }

  /**
   * Admits the connection. If the peer already has a connection for the same purpose, closes that connection. Returns
   * the peer's counters, or empty if the peer was removed during the handshake.
   */
  Optional<PeerCounters> admit(Caller caller, String claimedEndpoint, Channel channel) {
    @Nullable Channel earlier = admitted.put(caller, channel);
    if (earlier != null) {
      ConnectionPipeline.close(earlier);
    }
    @Nullable Peer peer = peers.get(caller.node());
    if (peer == null) {
      admitted.remove(caller, channel);
      return Optional.empty();
    }
    peer.suggest(claimedEndpoint);
    peer.retryNow();
    return Optional.of(peer.counters());
  }

  boolean receivesMessagesFrom(NodeId node) {
    return admitted.containsKey(new Caller(node, ConnectionPurpose.MESSAGES));
  }

  void left(Caller caller, Channel channel) {
    admitted.remove(caller, channel);
  }

  void channelClosed(Channel channel) {
    open.remove(channel);
  }

  /** Closes all connections, because Netty's event loop may shut down without closing its channels. */
  void close() {
    closed = true;
    open.forEach(ConnectionPipeline::close);
  }

  void onRemoved(NodeId node) {
    removed.add(node);
    for (ConnectionPurpose purpose : ConnectionPurpose.values()) {
      @Nullable Channel channel = admitted.remove(new Caller(node, purpose));
      if (channel != null) {
        ConnectionPipeline.close(channel);
      }
    }
  }

  ClientAdmission clients() {
    return clients;
  }

  RefusedConnections refused() {
    return refused;
  }

  /** Describes the host at the other end for the log: its IP address, and the peers that have this address. */
  String describe(Channel channel) {
    InetAddress host = addressOf(channel);
    String names =
        peers.entrySet().stream()
            .filter(peer -> peer.getValue().isAt(host))
            .map(peer -> peer.getKey().value())
            .sorted()
            .collect(Collectors.joining(" or "));
    return host.getHostAddress() + (names.isEmpty() ? "" : " (the host of " + names + ")");
  }

  /** Returns the IP address of the host at the other end, or 0.0.0.0 if the connection is already closed. */
  static InetAddress addressOf(Channel channel) {
    if (SocketTypes.isUnix(channel)) {
      return InetAddress.getLoopbackAddress();
    }
    return channel.remoteAddress() instanceof InetSocketAddress address
        ? address.getAddress()
        : new InetSocketAddress(0).getAddress();
  }
}
