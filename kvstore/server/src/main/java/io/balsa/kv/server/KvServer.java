package io.balsa.kv.server;

import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.http.HttpExchange;
import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.http.HttpReply;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.server.grpc.ClientPort;
import io.balsa.kv.server.grpc.GrpcServices;
import io.balsa.kv.server.grpc.InProcessChannel;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.HttpEndpoint;
import io.balsa.kv.server.port.HttpPort;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.kv.server.tls.MemberTls;
import io.balsa.kv.state.KvResult;
import io.balsa.raft.RaftNode;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.StorageException;
import io.grpc.Channel;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.URI;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running member with its data directory, Raft node, state and client port. Thread-safe. {@link #close} blocks for a
 * few seconds at most.
 */
public final class KvServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KvServer.class);

  private final ServerConfig config;
  private final MemberIdentity self;
  private final ResourceStack resources;
  private final LocalMember member;
  private final MemberContext context;
  private final InProcessChannel inProcess;
  private final CompletableFuture<Void> ready;
  private boolean closing; // Guarded by this.

  /**
   * Starts a member. Damaged data is repaired first, unless self-repair is disabled.
   *
   * @throws StartupException if the member can't start; all resources are then closed
   */
  public static KvServer start(ServerConfig config) {
    return start(config, MemberComponents.DEFAULT);
  }

  /** Like {@link #start(ServerConfig)}, but with the given components. */
  public static KvServer start(ServerConfig config, MemberComponents components) {
    KvServer server = open(config, components);
    server.publish();
    return server;
  }

  /** Returns a member that refuses clients until {@link #publish} is called. */
  public static KvServer open(ServerConfig config, MemberComponents components) {
    SelfRepair repair = new SelfRepair(config, Clock.systemUTC());
    repair.resume();
    try {
      return startOnce(config, components);
    } catch (StartupException e) {
      Optional<DataCorruptionException> damage = DataCorruptionException.findIn(e);
      if (damage.isEmpty() || !repair.repair(damage.get())) {
        throw e;
      }
      return startOnce(config, components);
    }
  }

  private static KvServer startOnce(ServerConfig config, MemberComponents components) {
    ResourceStack resources = new ResourceStack();
    try {
      return new KvServer(config, components, resources);
    } catch (StorageException | InvalidConfigException e) {
      resources.close();
      throw new StartupException(String.valueOf(e.getMessage()), e);
    } catch (RuntimeException | Error e) {
      resources.close();
      throw e;
    }
  }

  /** Validates the flags and binds the ports before it writes files, so that a rejected start changes nothing. */
  private KvServer(ServerConfig config, MemberComponents components, ResourceStack resources) {
    this.config = config;
    this.resources = resources;
    Optional<MemberIdentity> owner = DataDirectory.findIdentity(config.dataDir());
    owner.ifPresent(identity -> rejectConflict(config, identity));
    ForceNewCluster.check(config, owner);
    Optional<MemberTls> certificates = MemberTls.fromFiles(config);
    ClientSockets clients = bind(config.urls().listenClient(), "clients");
    ClientSockets http = bind(config.urls().listenHttp(), "HTTP requests");
    ClientSockets metrics = bind(config.urls().listenMetrics(), "metrics");
    // As in etcd, the flags that describe the cluster matter only at the first start. The peer port
    // is bound after the bootstrap. If it were bound earlier, the queries of other initial members
    // would time out instead of failing immediately.
    MemberIdentity identity = owner.orElseGet(() -> MemberBootstrap.identify(config, certificates));
    ReservedPort peerSocket =
        ReservedPort.bind(
            MemberUrls.address(config.urls().listenPeer().get(0)), "peers", config.reusePort());
    resources.add("the socket for peers", peerSocket::close);
    DataDirectory directory =
        DataDirectory.open(config.dataDir(), identity, config.storage().walDir());
    resources.add("the data directory", directory::close);
    this.self = ForceNewCluster.apply(config, directory, config.state());
    MemberTls tls = certificates.orElseGet(() -> MemberTls.in(directory.path(), config));
    peerSocket.close(); // The transport binds the same port again.
    this.member = new LocalMember(config, components, self, directory, tls, resources);
    Engine engine = member.engine();
    this.context = engine.context();
    this.ready = engine.ready().thenRun(this::logReady);
    List<ReservedPort> clientSockets = clients.secured(tls);
    List<ReservedPort> httpSockets = http.secured(tls);
    Dispatcher dispatcher = member.dispatcher(resources);
    HttpEndpoint endpoint =
        new HttpEndpoint(
            context.runtime(),
            config.http(),
            dispatcher,
            new MemberHealth(context, engine.gate()),
            member.metrics());
    ClientLimits limits = clientLimits();
    serveHttp(metrics.secured(tls), endpoint.monitoring(), limits.forMonitoring());
    serveHttp(httpSockets, endpoint.handler(), limits);
    ClientPort port =
        ClientPort.serve(
            clientSockets,
            config.clientPort(),
            GrpcServices.of(dispatcher),
            httpSockets.isEmpty() ? endpoint.handler() : this::rejectHttp,
            limits);
    resources.add("the client port", port::close);
    this.inProcess = serveInProcess(dispatcher);
    // Closing the client port waits for open calls. Streams never end on their own, so they are
    // ended first.
    engine.addStreams(resources);
    resources.add("the acceptor of client connections", port::stopAccepting);
    log.info(
        "member {} ({}) of cluster {} listens for clients on {}",
        config.name(),
        self.member(),
        Long.toHexString(self.clusterId()),
        clientSockets.stream().map(ReservedPort::address).toList());
  }

  /**
   * Rejects flags that clearly belong to another member or cluster. Ignores all other differences from the flags of the
   * first start.
   */
  private static void rejectConflict(ServerConfig config, MemberIdentity owner) {
    Optional<String> conflict =
        config.joinsExisting() || config.discovery().isPresent()
            ? Optional.empty()
            : owner.conflictWith(config.initialCluster(), config.name());
    if (conflict.isPresent()) {
      throw new StartupException(
          "the data directory "
              + config.dataDir()
              + " belongs to another "
              + conflict.get()
              + ". Correct the flags; if they are right, add --initial-cluster-state=existing");
    }
  }

  private ClientLimits clientLimits() {
    ClientLimits limits =
        ClientLimits.of(
            config.memory(),
            config.descriptors().clientConnections(),
            context.memory(),
            context.scheduler(),
            config.clientPort().messageBytesMax());
    log.info(
        "memory plan: {}; up to {} client connections and {} calls, with a limit of {} open files",
        config.memory(),
        limits.connections().connectionsMax(),
        limits.callsMax(),
        config.descriptors().limit());
    return limits;
  }

  private ClientSockets bind(List<URI> urls, String purpose) {
    return ClientSockets.bind(urls, purpose, config.reusePort(), resources);
  }

  private void serveHttp(List<ReservedPort> sockets, HttpHandler handler, ClientLimits limits) {
    if (!sockets.isEmpty()) {
      HttpPort port = HttpPort.serve(sockets, handler, config.clientPort().jsonBytesMax(), limits);
      resources.add("the HTTP port", port::close);
    }
  }

  /** Serves clients in this JVM. Their callbacks may block, so the number of threads is unlimited. */
  private InProcessChannel serveInProcess(Dispatcher dispatcher) {
    Executor callbacks = context.runtime().pool("balsa-client", Integer.MAX_VALUE);
    InProcessChannel channel = new InProcessChannel(dispatcher, callbacks);
    resources.add("the in-process clients", channel::close);
    return channel;
  }

  /** Responds to HTTP requests on a URL that serves only gRPC. */
  private void rejectHttp(HttpExchange exchange) {
    exchange.respond(
        HttpReply.text(
            HttpResponseStatus.MISDIRECTED_REQUEST,
            "this port serves only gRPC; for HTTP, use " + config.urls().listenHttp() + "\n"));
  }

  /** Publishes this member's name and client URLs, with retries. Afterwards, the member has caught up and is ready. */
  public void publish() {
    Member published =
        Member.newBuilder()
            .setID(self.member().value())
            .setName(config.name())
            .addAllPeerURLs(MemberUrls.texts(config.urls().advertisePeer()))
            .addAllClientURLs(MemberUrls.texts(config.urls().advertiseClient()))
            .build();
    member.engine().publish(published);
  }

  private void logReady() {
    log.info("ready to serve client requests");
    config.consoleUrl().ifPresent(url -> log.info("web console: {}", url));
  }

  /** Completes when this member has caught up with a leader and can serve clients. */
  public CompletableFuture<Void> ready() {
    return ready;
  }

  /**
   * Returns a future that completes when the member has stopped. The future fails if an error stopped the member. It
   * fails with a {@link RemovedException} if the member was removed from its cluster.
   */
  public CompletableFuture<Void> stopped() {
    return member.stopped();
  }

  /**
   * Returns a channel for clients in this JVM, which needs no network. It supports all services of the client port, and
   * is closed with the member. Callbacks run on threads of their own, so they may block.
   *
   * @throws IllegalStateException if the member is closed
   */
  public Channel channel() {
    return inProcess.open().orElseThrow(() -> new IllegalStateException("the member has stopped"));
  }

  /** Returns the member's node, for tests. */
  public RaftNode<KvResult> node() {
    return context.node();
  }

  /** Transfers leadership, stops accepting connections and closes all resources. Idempotent. */
  @Override
  public synchronized void close() {
    if (closing) {
      return;
    }
    closing = true;
    log.info("stopping");
    transferLeadership();
    resources.close();
    log.info("stopped");
  }

  /** Transfers leadership while this member still serves requests, because the other members forward some to it. */
  private void transferLeadership() {
    if (!context.node().status().isLeader()) {
      return;
    }
    Failpoints.at(KvFailpoint.STOP_BEFORE_TRANSFER);
    try {
      long millisMax = config.raft().electionTimeout().toMillis();
      context.node().transferLeadership().get(millisMax, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      log.info(
          "stopping without a leadership transfer; the other members will elect a leader: {}",
          e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
