package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeNames;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.balsa.raft.transport.netty.wire.proto.Hello;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds a {@link NettyTransport}. Every setting except the listening address has a default. Not thread-safe. */
public final class NettyTransportBuilder {
  private final NodeId self;
  private final Map<NodeId, InetSocketAddress> addresses = new HashMap<>();
  private List<Address> listeners = List.of();
  private HttpResponder http = HttpResponder.NONE;
  private long clusterId;
  private int frameBytesMax = NettyTransportConfig.FRAME_BYTES_DEFAULT;
  private long outboundBytesMax = NettyTransportConfig.OUTBOUND_BYTES_DEFAULT;
  private NodeNames names = NodeNames.IDS;
  private Duration connectTimeout = Duration.ofSeconds(2);
  private Duration handshakeTimeout = Duration.ofSeconds(3);
  private Duration livenessTimeout = Duration.ofSeconds(5);
  private int clientsMax = 1024;
  private long clientBytesMax = 64L << 20;
  private int ioThreads = 1;
  private boolean reusePort;
  private Compression compression = Compression.NEVER;
  private SocketTypes sockets = SocketTypes.best();
  private HostResolver resolver = InetAddress::getByName;
  private UnknownPeerHandler unknownPeers = new UnknownPeerHandler() {};
  private @Nullable TlsContexts tls;
  private TlsMode tlsMode = TlsMode.REQUIRE;
  private Plaintext plaintext = Plaintext.LOOPBACK;
  private @Nullable PeerIdentity identity;
  private boolean clientAddressesVerified;

  NettyTransportBuilder(NodeId self) {
    this.self = self;
  }

  /** Sets the cluster id. Connections between different clusters are refused. Default 0. */
  public NettyTransportBuilder clusterId(long id) {
    clusterId = id;
    return this;
  }

  /**
   * Sets the listening address. Required only if peers connect to a different address. With port 0, the system chooses
   * a free port.
   */
  public NettyTransportBuilder bind(InetSocketAddress address) {
    listeners = List.of(Address.of(address));
    return this;
  }

  /**
   * Listens on all addresses of an {@linkplain NettyTransport#setEndpoint endpoint}. A scheme takes precedence over
   * {@link #tlsMode}: {@code https} and {@code unixs} require TLS, and the others also accept plaintext.
   *
   * @throws IllegalArgumentException if the endpoint is malformed
   */
  public NettyTransportBuilder bind(String endpoint) {
    listeners = Endpoint.addresses(endpoint);
    return this;
  }

  /** Sets the responder for HTTP requests to the listening addresses. By default, they are refused. */
  @Internal
  public NettyTransportBuilder httpResponder(HttpResponder responder) {
    http = responder;
    return this;
  }

  /** Allows other processes to listen on the same port (SO_REUSEPORT). Default false. */
  public NettyTransportBuilder reusePort(boolean allow) {
    reusePort = allow;
    return this;
  }

  /** Adds the address of a peer, or of this host itself. */
  public NettyTransportBuilder peer(NodeId id, InetSocketAddress address) {
    addresses.put(id, address);
    return this;
  }

  /**
   * Adds the address of a peer, or of this host itself, in the form {@code host:port}, with an IPv6 address in brackets.
   */
  public NettyTransportBuilder peer(NodeId id, String endpoint) {
    return peer(id, Endpoint.parse(endpoint));
  }

  /** Adds the addresses of several peers. */
  public NettyTransportBuilder peers(Map<NodeId, InetSocketAddress> all) {
    addresses.putAll(all);
    return this;
  }

  /**
   * Limits the size of a frame. Larger messages are dropped, so a host starts only if this is at least 2 MiB more than its
   * largest command, append and snapshot chunk. Must be the same on all hosts. Default 64 MiB.
   */
  public NettyTransportBuilder frameBytesMax(int bytes) {
    frameBytesMax = bytes;
    return this;
  }

  /** Limits the bytes in the send queue of a connection. Messages beyond the limit are dropped. Default 64 MiB. */
  public NettyTransportBuilder outboundBytesMax(long bytes) {
    outboundBytesMax = bytes;
    return this;
  }

  /** Limits the time to open a TCP connection. Default 2 s. */
  public NettyTransportBuilder connectTimeout(Duration timeout) {
    connectTimeout = timeout;
    return this;
  }

  /** Limits the time from the TCP connection to the end of the handshake. Default 3 s. */
  public NettyTransportBuilder handshakeTimeout(Duration timeout) {
    handshakeTimeout = timeout;
    return this;
  }

  /**
   * Sets how long a connection may be silent before it is replaced. The hosts exchange pings on idle connections, and a
   * slow connection isn't silent as long as bytes arrive. Choose a few election timeouts. Each connection uses the
   * timeout of the host that opened it, so the hosts needn't agree. Default 5 s.
   */
  public NettyTransportBuilder livenessTimeout(Duration timeout) {
    livenessTimeout = timeout;
    return this;
  }

  /** Sets how nodes are named in the log messages of the transport and its host. */
  @Internal
  public NettyTransportBuilder names(NodeNames value) {
    names = value;
    return this;
  }

  /** Limits the connections of {@linkplain NettyTransport#serveClients clients}. Default 1,024. */
  public NettyTransportBuilder clientsMax(int connections) {
    clientsMax = connections;
    return this;
  }

  /** Limits the memory for all clients' requests and responses. Each client can always use 16 KiB. Default 64 MiB. */
  public NettyTransportBuilder clientBytesMax(long bytes) {
    clientBytesMax = bytes;
    return this;
  }

  /** Sets when entries and snapshots are compressed. Both hosts must allow it. Default {@link Compression#NEVER}. */
  public NettyTransportBuilder compression(Compression mode) {
    compression = mode;
    return this;
  }

  /** Sets the number of I/O threads. Default 1. */
  public NettyTransportBuilder ioThreads(int threads) {
    ioThreads = threads;
    return this;
  }

  /** Sets the handler for hosts that aren't peers. By default, only those of the same cluster may connect, and queries are refused. */
  @Internal
  public NettyTransportBuilder unknownPeerHandler(UnknownPeerHandler handler) {
    unknownPeers = handler;
    return this;
  }

  /**
   * Encrypts all connections, and authenticates the hosts by their certificates. All hosts need TLS. Use
   * {@link io.balsa.raft.transport.netty.tls.ReloadingTls} for certificates in files, or implement {@link TlsContexts} for
   * contexts of your own. Without TLS, only loopback addresses work, unless you call {@link #allowPlaintext}.
   */
  public NettyTransportBuilder tls(TlsContexts contexts) {
    tls = contexts;
    return this;
  }

  /**
   * Allows connections without TLS outside loopback. Every process that reaches the port can then read the data and act as any node.
   * By default, the transport neither listens on such an address nor connects to one.
   */
  public NettyTransportBuilder allowPlaintext() {
    plaintext = Plaintext.ANYWHERE;
    return this;
  }

  /** Sets which connections are encrypted, to introduce TLS in a running cluster. Needs {@link #tls}. Other modes than the default {@link #allowPlaintext}. */
  public NettyTransportBuilder tlsMode(TlsMode mode) {
    tlsMode = mode;
    return this;
  }

  /**
   * Refuses connections from and to a peer if the certificate doesn't belong to the peer's node id. Default:
   * {@link PeerIdentity#commonName}. Needs {@link #tls}.
   */
  public NettyTransportBuilder peerIdentity(PeerIdentity certificateCheck) {
    identity = certificateCheck;
    return this;
  }

  /**
   * Sets whether the certificate of a connecting host must contain the host's IP address, or a host name that resolves
   * to that address. Certificates without addresses and names are always accepted. Requires DNS and {@link #tls}.
   * Default false.
   */
  public NettyTransportBuilder verifyClientAddresses(boolean verified) {
    clientAddressesVerified = verified;
    return this;
  }

  /**
   * Sets how the host names of peers and of this host are resolved. By default, the JVM resolves them and caches each answer for 30 s.
   * If the addresses change when containers are replaced, set a resolver without a cache, or set the security property
   * {@code networkaddress.cache.ttl} to 0 when your program starts.
   */
  NettyTransportBuilder hostResolver(HostResolver hostResolver) {
    resolver = hostResolver;
    return this;
  }

  NettyTransportBuilder sockets(SocketTypes kind) {
    sockets = kind;
    return this;
  }

  /** @throws InvalidConfigException if a setting is out of range or the listening address is missing */
  public NettyTransport build() {
    // A protobuf that is too old must fail here. On an event loop, it would only prevent
    // connections.
    var _ = Hello.getDefaultInstance();
    Map<NodeId, InetSocketAddress> peers = new HashMap<>(addresses);
    @Nullable InetSocketAddress own = peers.remove(self);
    List<Address> listenOn =
        listeners.isEmpty() && own != null ? List.of(Address.of(own)) : listeners;
    if (listenOn.isEmpty()) {
      throw new InvalidConfigException(
          "no address to listen on: call bind, or call peer with the address of " + self);
    }
    NettyTransportConfig config =
        new NettyTransportConfig(
            self,
            names,
            clusterId,
            listenOn,
            frameBytesMax,
            outboundBytesMax,
            connectTimeout,
            handshakeTimeout,
            livenessTimeout,
            clientsMax,
            clientBytesMax,
            ioThreads,
            reusePort,
            compression.asAvailable(),
            http);
    return new NettyTransport(config, peers, sockets, resolver, unknownPeers, security());
  }

  private ConnectionSecurity security() {
    boolean needed = identity != null || clientAddressesVerified || tlsMode != TlsMode.REQUIRE;
    if (tls == null && needed) {
      throw new InvalidConfigException(
          "peerIdentity, verifyClientAddresses and tlsMode need certificates: set tls as well");
    }
    if (tls == null && listeners.stream().anyMatch(address -> address.usesTls().orElse(false))) {
      throw new InvalidConfigException(
          "listening on https or unixs needs certificates: set tls as well");
    }
    return new ConnectionSecurity(
        Optional.ofNullable(tls),
        tlsMode,
        tlsMode == TlsMode.REQUIRE ? plaintext : Plaintext.ANYWHERE,
        Optional.of(Objects.requireNonNullElse(identity, PeerIdentity.commonName()))
            .filter(check -> tls != null && !(check instanceof AnyIdentity)),
        clientAddressesVerified
            ? Optional.of(new ClientAddressVerifier("balsa-verify-" + self))
            : Optional.empty());
  }
}
