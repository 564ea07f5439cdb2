package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.NodeNames;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A transport over TCP or Unix sockets, encrypted if {@link NettyTransportBuilder#tls} is set. Each host opens up to four connections
 * to every peer: for entries, for the small messages that must not wait behind them, for snapshots, and for the application's {@linkplain #request requests}.
 *
 * <p>Thread-safe. A single I/O thread serves all connections and delivers messages to the host, unless
 * {@link NettyTransportBuilder#ioThreads} is set. {@link #start} throws {@link InvalidConfigException} if the transport
 * can't listen on its address, or if it would use {@linkplain NettyTransportBuilder#allowPlaintext plaintext} outside loopback. If the address is a name that doesn't resolve to this machine yet, the transport starts, and
 * listens as soon as it does. After the start, messages that can't be sent are dropped and counted, and lost
 * connections are reopened.
 */
public final class NettyTransport implements Transport {
  /** The maximum number of inbound connections that don't belong to a known peer. Further ones are closed. */
  @Internal public static final int STRANGERS_MAX = Acceptor.HANDSHAKES_MAX + Acceptor.QUERIES_MAX;

  private static final long CLOSE_SECONDS_MAX = 5;
  private static final long LISTEN_PAUSE_MILLIS = 250;
  private static final long ATTEMPTS_PER_WARNING = 120;

  private enum State {
    NEW,
    STARTED,
    CLOSED
  }

  private final NodeLog log;
  private final ConnectionSettings settings;
  private final EventLoopGroup loops;
  private final Map<NodeId, Peer> peers = new ConcurrentHashMap<>();
  private final Acceptor acceptor;
  private final LongAdder messagesToUnknownPeers = new LongAdder();

  /** Guards changes of state, peers and listener. Only {@link #start} waits for the event loop with this lock held. */
  private final Object lock = new Object();

  private volatile State state = State.NEW;
  private final List<Channel> listeners = new CopyOnWriteArrayList<>();

  NettyTransport(
      NettyTransportConfig config,
      Map<NodeId, InetSocketAddress> addresses,
      SocketTypes sockets,
      HostResolver resolver,
      UnknownPeerHandler unknownPeers,
      ConnectionSecurity security) {
    this.log = config.names().log(NettyTransport.class);
    settings = ConnectionSettings.of(config, sockets, resolver, unknownPeers, security);
    String threadName = "balsa-transport-" + config.names().inText(config.self().value());
    loops = sockets.eventLoops(config.ioThreads(), new DefaultThreadFactory(threadName, true));
    acceptor = new Acceptor(settings, peers, this::connect);
    addresses.forEach(this::setPeer);
  }

  /** Creates a transport without TLS, for nodes on loopback addresses; see {@link #builder} for others. This host listens on the address of {@code self}. */
  public static NettyTransport between(NodeId self, Map<NodeId, InetSocketAddress> addresses) {
    return builder(self).peers(addresses).build();
  }

  /**
   * Parses the addresses of several nodes, for example from a setting: {@code n1=10.0.0.1:2380,n2=10.0.0.2:2380}. The keys
   * can also serve as the initial voters of a node.
   *
   * @throws IllegalArgumentException if an address is malformed, or if a node occurs twice
   */
  public static SortedMap<NodeId, InetSocketAddress> parseAddresses(String addresses) {
    return Endpoint.parseAll(addresses);
  }

  public static NettyTransportBuilder builder(NodeId self) {
    return new NettyTransportBuilder(self);
  }

  @Override
  public void start(Inbound inbound) {
    synchronized (lock) {
      if (state != State.NEW) {
        throw new IllegalStateException("the transport was already started, or closed");
      }
      peers
          .values()
          .forEach(
              peer -> Endpoint.find(peer.endpoint()).orElse(List.of()).forEach(this::checkPeer));
      settings.deliveries().open(inbound);
      settings.config().listeners().forEach(this::listen);
      state = State.STARTED;
      peers.values().forEach(Peer::open);
    }
  }

  /** Refuses the start for a numeric address that no connection may use. A name is judged at each lookup. */
  private void checkPeer(Address address) {
    AddressLookup.numeric(address.socket())
        .flatMap(number -> settings.security().ruleForPeer(address).refusal(address, number))
        .ifPresent(this::refuseStart);
  }

  private void refuseStart(InvalidConfigException refusal) {
    close();
    throw refusal;
  }

  private Optional<InvalidConfigException> refusalToListen(
      Address address, SocketAddress resolved) {
    return settings.security().ruleForListener(address).refusal(address, resolved);
  }

  private void listen(Address address) {
    if (address.socket() instanceof UnixDomainSocketAddress file) {
      try {
        SocketFiles.free(file.getPath());
      } catch (IOException e) {
        throw closeAfterBindFailure(address, e);
      }
    }
    Future<SocketAddress> found = lookUp(address).awaitUninterruptibly();
    if (!found.isSuccess()) {
      awaitOwnName(address, found.cause(), 0);
      return;
    }
    refusalToListen(address, found.getNow()).ifPresent(this::refuseStart);
    ChannelFuture bound = bind(address, found.getNow()).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw closeAfterBindFailure(address, bound.cause());
    }
    onListening(bound.channel());
  }

  /**
   * Retries listening until this host's name resolves to this machine. A container can start before its name is in DNS, or while
   * the name still has its predecessor's address.
   */
  private void awaitOwnName(Address address, Throwable cause, long attempts) {
    if (state == State.CLOSED) {
      return;
    }
    if (attempts % ATTEMPTS_PER_WARNING == 0) {
      log.warn(
          "{}: can't listen on {} yet ({}); retrying until the name resolves to this machine",
          settings.config().self(),
          address,
          cause.toString());
    }
    Runnable retry =
        () -> listenAgain(address, failure -> awaitOwnName(address, failure, attempts + 1));
    var _ = loops.schedule(retry, LISTEN_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void listenAgain(Address address, Consumer<Throwable> onFailure) {
    Future<SocketAddress> found = lookUp(address);
    found.addListener(resolved -> {
      if (!found.isSuccess()) {
        onFailure.accept(found.cause());
        return;
      }
      Optional<InvalidConfigException> refusal = refusalToListen(address, found.getNow());
      if (refusal.isPresent()) {
        onFailure.accept(refusal.get());
        return;
      }
      ChannelFuture bound = bind(address, found.getNow());
      bound.addListener(done -> {
        if (bound.isSuccess()) {
          onListening(bound.channel());
        } else {
          onFailure.accept(bound.cause());
        }
      });
    });
  }

  private Future<SocketAddress> lookUp(Address own) {
    return settings.addresses().lookUpOwn(own.socket(), loops.next());
  }

  private ChannelFuture bind(Address address, SocketAddress resolved) {
    return settings
        .sockets()
        .listening(loops, resolved, settings.config().reusePort())
        .childHandler(acceptor.childHandler(address))
        .bind();
  }

  private void onListening(Channel listener) {
    listeners.add(listener);
    log.info("{}: listening on {}", settings.config().self(), listener.localAddress());
  }

  private InvalidConfigException closeAfterBindFailure(Address address, Throwable cause) {
    close();
    return new InvalidConfigException("can't listen on " + address + ": " + cause.getMessage());
  }

  /** Returns the first listening TCP address, with the actual port if the system chose one. Empty until it listens. */
  public Optional<InetSocketAddress> localAddress() {
    return listeners.stream()
        .map(Channel::localAddress)
        .filter(InetSocketAddress.class::isInstance)
        .map(InetSocketAddress.class::cast)
        .findFirst();
  }

  /**
   * Adds a peer or changes its address. The host name is resolved at each connection attempt. An open connection to the
   * previous address is used until it is lost, so a peer stays reachable if its address changes before it moves.
   */
  public void setPeer(NodeId id, InetSocketAddress address) {
    var unresolved = InetSocketAddress.createUnresolved(address.getHostString(), address.getPort());
    setPeer(id, Endpoint.format(address), List.of(Address.of(unresolved)));
  }

  private void setPeer(NodeId id, String endpoint, List<Address> addresses) {
    if (id.equals(settings.config().self())) {
      throw new InvalidConfigException(id + " can't be a peer of itself");
    }
    synchronized (lock) {
      @Nullable Peer before = peers.get(id);
      if (state == State.CLOSED || (before != null && before.endpoint().equals(endpoint))) {
        return;
      }
      if (before != null) {
        before.moveTo(endpoint, addresses);
        settings.endpoints().replace(id, endpoint);
        return;
      }
      var rotation =
          new AddressRotation(
              endpoint, addresses, settings.security(), claim -> settings.isCredible(id, claim));
      Peer peer = new Peer(new Peer.Target(id, rotation, new PeerCounters()), settings, loops);
      peers.put(id, peer);
      if (state == State.STARTED) {
        peer.open();
      }
    }
  }

  /** Throws an {@link IllegalArgumentException} unless the endpoint has a form that {@link #setEndpoint} accepts. */
  @Override
  public void checkEndpoint(String endpoint) {
    var _ = Endpoint.addresses(endpoint);
  }

  @Internal
  @Override
  public NodeNames names() {
    return settings.config().names();
  }

  @Override
  public OptionalInt messageBytesMax() {
    return OptionalInt.of(settings.config().frameBytesMax());
  }

  /**
   * Adds a peer or changes its address, like {@link #setPeer}. The host passes the endpoints from its groups'
   * memberships, because these may be newer than the addresses in the transport's settings. The transport also tells
   * its peers about them, in case a peer was down when a member was added.
   *
   * <p>An endpoint is one or more addresses, separated by commas, which are tried in turn. An address is {@code host:port},
   * with an IPv6 address in brackets, or a URL whose scheme decides whether new connections use TLS:
   * {@code http(s)://host:port}, or {@code unix(s)://path} for a Unix socket. The certificate of a Unix socket must be
   * valid for the file's name, without a suffix {@code :port}.
   */
  @Override
  public void setEndpoint(NodeId peer, String endpoint) {
    if (peer.equals(settings.config().self())) {
      setOwnEndpoint(peer, endpoint);
      return;
    }
    try {
      connect(peer, endpoint);
      settings.endpoints().put(peer, endpoint);
    } catch (IllegalArgumentException e) {
      log.error(
          "{}: can't connect to {}: {}. Correct the endpoint with a membership change",
          settings.config().self(),
          peer,
          e.getMessage());
    }
  }

  /**
   * Records this host's endpoint. If it has changed, repeats the handshake with each peer that has no connection to this host,
   * because a peer that has missed the change can learn it only from a handshake.
   */
  private void setOwnEndpoint(NodeId self, String endpoint) {
    String before = settings.endpoints().get(self);
    settings.endpoints().put(self, endpoint);
    if (!before.isEmpty() && !before.equals(endpoint)) {
      peers.forEach((id, peer) -> {
        if (!acceptor.receivesMessagesFrom(id)) {
          peer.repeatHandshake();
        }
      });
    }
  }

  private void connect(NodeId peer, String endpoint) {
    List<Address> addresses = Endpoint.addresses(endpoint);
    if (addresses.stream().allMatch(address -> address.usesTls().orElse(false))
        && settings.security().tls().isEmpty()) {
      log.warn(
          "{}: can't open new connections to {} at {}: they need TLS, but this host has no certificate for its peers",
          settings.config().self(),
          peer,
          endpoint);
    }
    setPeer(peer, endpoint, addresses);
  }

  @Override
  public void retainPeer(NodeId id) {
    @Nullable Peer peer = peers.get(id);
    if (peer != null) {
      settings.endpoints().putConfigured(id, peer.endpoint());
      peer.retain();
    }
  }

  /** Stops reconnecting to the peer, except to respond to its messages. */
  @Override
  public void releasePeer(NodeId id) {
    @Nullable Peer peer = peers.get(id);
    if (peer != null) {
      peer.release();
    }
  }

  /** Removes a peer, closes its connections and refuses new ones. Unknown ids are ignored. */
  public void removePeer(NodeId id) {
    settings.endpoints().remove(id);
    synchronized (lock) {
      @Nullable Peer peer = peers.remove(id);
      if (peer != null) {
        peer.close();
        acceptor.onRemoved(id);
      }
    }
  }

  /**
   * Returns whether the outbound message connection to the peer is open. The connection to an unreachable peer is
   * closed after {@link NettyTransportBuilder#livenessTimeout}.
   */
  public boolean isConnected(NodeId id) {
    @Nullable Peer peer = peers.get(id);
    return peer != null && peer.isConnected();
  }

  /** Returns the state of the connections to and from a node; empty if it isn't a peer. */
  @Internal
  public Optional<LinkStatus> link(NodeId id) {
    return Optional.ofNullable(peers.get(id))
        .map(peer -> peer.link(acceptor.receivesMessagesFrom(id)));
  }

  /** Accepts the connections of {@linkplain NettyNetwork#dialer clients}. With TLS, {@link PeerIdentity#any} doesn't suffice for this. */
  @Override
  public void serveClients(ClientHandler handler) {
    if (settings.security().tls().isPresent() && settings.security().identity().isEmpty()) {
      throw new InvalidConfigException(
          "a client could use its certificate to act as a member: set another peerIdentity than PeerIdentity.any()");
    }
    acceptor.clients().serve(handler);
  }

  /** Sets the handler for the peers' {@linkplain #request requests}. Without a handler, their requests fail. */
  @Internal
  public void setRequestHandler(RequestHandler handler) {
    settings.deliveries().setRequestHandler(handler);
  }

  /**
   * Sends a request to a peer's {@link RequestHandler}, at most once. Never blocks. Requests have their own standing
   * connection, so they neither delay Raft's messages nor wait for them. Up to 4,096 requests of together 8 MiB can be
   * in flight to each peer.
   *
   * @param request at most {@link RequestHandler#BYTES_MAX} bytes
   * @return the response. Fails with a {@link RequestFailedException} after the timeout, and earlier if a limit is
   *     exceeded, the peer is unreachable, the connection is lost or the handler fails. The future completes on an I/O
   *     thread, so its callbacks must not block
   */
  @Internal
  public CompletableFuture<Bytes> request(NodeId to, Bytes request, Duration timeout) {
    if (state != State.STARTED) {
      return OutboundRequests.notSent("the transport isn't running");
    }
    @Nullable Peer peer = peers.get(to);
    return peer == null
        ? OutboundRequests.notSent(to + " isn't a peer")
        : peer.request(request, timeout);
  }

  /**
   * Sends a query from a process that isn't a peer, over a new connection. The host answers through
   * {@link UnknownPeerHandler#answer}. The future fails with an {@link java.io.IOException} if no answer arrives in
   * time. Its root cause is a {@link java.net.ProtocolException} if an HTTP server has answered.
   *
   * @param address one address of an {@linkplain #setEndpoint endpoint}
   * @param tls empty for a connection without encryption
   */
  @Internal
  public static CompletableFuture<Bytes> query(
      String address, Bytes question, Duration timeout, Optional<TlsContexts> tls) {
    return PeerQueryConnection.ask(Endpoint.address(address), question, timeout, tls);
  }

  @Override
  public void send(NodeId to, List<GroupMessage> messages) {
    if (messages.isEmpty() || state != State.STARTED) {
      return;
    }
    @Nullable Peer peer = peers.get(to);
    if (peer == null) {
      messagesToUnknownPeers.add(messages.size());
    } else {
      peer.send(messages);
    }
  }

  @Override
  public boolean execute(Runnable task) {
    if (state != State.STARTED) {
      return false;
    }
    try {
      loops.next().execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false; // the transport was closed concurrently
    }
  }

  /** Returns the current counters, which aren't an atomic snapshot. */
  public TransportStats stats() {
    SortedMap<NodeId, PeerStats> byPeer = new TreeMap<>();
    peers.forEach((id, peer) -> byPeer.put(id, peer.counters().snapshot()));
    return new TransportStats(byPeer, messagesToUnknownPeers.sum(), acceptor.refused().count());
  }

  @Override
  public void close() {
    Future<?> ended = stop();
    // If a callback on an event loop calls this method, waiting for that event loop to end would be
    // a deadlock.
    for (EventExecutor loop : loops) {
      if (loop.inEventLoop()) {
        return;
      }
    }
    if (!ended.awaitUninterruptibly(CLOSE_SECONDS_MAX, TimeUnit.SECONDS)) {
      log.warn(
          "{}: the event loop is still running {} s after the transport was closed",
          settings.config().self(),
          CLOSE_SECONDS_MAX);
    }
  }

  private Future<?> stop() {
    synchronized (lock) {
      if (state == State.CLOSED) {
        return loops.terminationFuture();
      }
      state = State.CLOSED;
      settings.deliveries().close();
      settings.addresses().close();
      settings.security().clientAddresses().ifPresent(ClientAddressVerifier::close);
      listeners.forEach(ConnectionPipeline::close);
      peers.values().forEach(Peer::close);
      acceptor.close();
      // Lets the loops close the listeners, and then register the connections that were accepted
      // until then. A loop that is shutting down refuses them, and Netty logs a stack trace.
      var _ =
          queuedTasksDone()
              .thenCompose(listenersClosed -> queuedTasksDone())
              .whenComplete((done, failure) -> {
                var _ = loops.shutdownGracefully(0, CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
              });
      return loops.terminationFuture();
    }
  }

  /** Returns a future that completes when all event loops have run the tasks that are queued now. */
  private CompletableFuture<Void> queuedTasksDone() {
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (EventExecutor loop : loops) {
      done = done.thenRunAsync(() -> {}, loop);
    }
    return done;
  }
}
