package io.balsa.kv.server;

import io.balsa.kv.call.CallObserver;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.http.HttpExchange;
import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.http.HttpReply;
import io.balsa.kv.metrics.DiskMetrics;
import io.balsa.kv.metrics.MemberMetrics;
import io.balsa.kv.metrics.PeerMetrics;
import io.balsa.kv.metrics.SlowApplyLog;
import io.balsa.kv.metrics.SlowRequestLog;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.proto.admin.CertificateObservation;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.server.config.CallTracer;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.grpc.ClientPort;
import io.balsa.kv.server.grpc.ConnectionGate;
import io.balsa.kv.server.grpc.GrpcServices;
import io.balsa.kv.server.grpc.HealthService;
import io.balsa.kv.server.grpc.InProcessChannel;
import io.balsa.kv.server.grpc.ReflectionService;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.HttpEndpoint;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.kv.server.tls.CertificateReport;
import io.balsa.kv.server.tls.MemberTls;
import io.balsa.kv.state.ApplyHooks;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.RaftMetrics;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves gRPC, HTTP and Prometheus' metrics on a member's ports, and clients in its JVM. */
final class TcpFrontend implements Frontend {
  private static final Logger log = LoggerFactory.getLogger(KvServer.class);

  private final ServerConfig config;
  private final ResourceStack resources;

  /** The client port's TLS contexts; empty without TLS. With a self-signed certificate, also empty until {@link #createFiles}. */
  private Optional<ReloadingTls> tls;

  private final ClientSockets clients;
  private final ClientSockets http;
  private final ClientSockets monitoring;
  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final DiskMetrics disk = new DiskMetrics(registry);
  private final HealthService health = new HealthService();
  private final SlowApplyLog slowApplies;
  private final Consumer<InProcessChannel> onServing;
  private @Nullable MemberMetrics metrics;

  /**
   * Loads the certificates and binds the ports. Writes no files.
   *
   * @param onServing receives the channel for clients in this JVM
   */
  TcpFrontend(ServerConfig config, ResourceStack resources, Consumer<InProcessChannel> onServing) {
    this.config = config;
    this.resources = resources;
    this.onServing = onServing;
    this.slowApplies = new SlowApplyLog(config.slowLimits());
    this.tls = config.clientTls().isSelfSigned() ? Optional.empty() : MemberTls.clientPort(config);
    this.clients = bind(config.urls().listenClient(), "clients");
    this.http = bind(config.urls().listenHttp(), "HTTP requests");
    this.monitoring = bind(config.urls().listenMetrics(), "metrics");
  }

  @Override
  public void createFiles() {
    tls = tls.or(() -> MemberTls.clientPort(config));
  }

  @Override
  public List<CertificateObservation> certificates() {
    return tls.map(used -> CertificateReport.of("--", config.clientTls(), used)).orElse(List.of());
  }

  @Override
  public List<Feature> features() {
    return List.of(health, new ReflectionService());
  }

  @Override
  public LongConsumer storeWrites() {
    return disk::onStoreWritten;
  }

  @Override
  public ApplyHooks.ApplyTimer applies() {
    return slowApplies;
  }

  @Override
  public BiConsumer<MemberId, Duration> measurePeers(MemberId self, Transport transport) {
    return new PeerMetrics((NettyTransport) transport, self, registry)::onRoundTrip;
  }

  @Override
  public RaftMetrics measure(Engine engine) {
    MemberMetrics member =
        new MemberMetrics(
            engine,
            registry,
            config.quota().quotaBytes(),
            config.metrics().isExtensive(),
            slowApplies);
    metrics = member;
    engine.diagnostics().readFrom(new ProcessDiagnostics(config, member));
    return new RaftMetrics() {
      @Override
      public void onFlush(long nanos) {
        disk.onLogWritten(nanos);
      }

      @Override
      public void onLeaderChange(long term, NodeId leader) {
        member.onLeaderChange();
      }
    };
  }

  @Override
  public Runnable serve(Engine engine) {
    MemberContext context = engine.context();
    MemberMetrics measured = Objects.requireNonNull(metrics);
    List<ReservedPort> clientSockets = clients.secured(tls);
    List<ReservedPort> httpSockets = http.secured(tls);
    // Register the gate's listener before the dispatcher's. The gate then closes before calls are
    // ended, so that clients don't retry them on this member.
    ConnectionGate gate = new ConnectionGate();
    context.fitness().addListener(gate::onChange);
    context.fitness().addListener(health::onChange);
    Dispatcher dispatcher = dispatcher(engine, measured);
    HttpEndpoint endpoint =
        new HttpEndpoint(
            context.runtime(),
            config.http(),
            dispatcher,
            new MemberHealth(context, engine.disk()),
            measured);
    ClientLimits limits = clientLimits(context, dispatcher);
    serveHttp(monitoring.secured(tls), endpoint.monitoring(), limits.forMonitoring());
    serveHttp(httpSockets, endpoint.handler(), limits);
    ClientPort port =
        ClientPort.serve(
            clientSockets,
            config.clientPort(),
            GrpcServices.of(dispatcher),
            httpSockets.isEmpty() ? endpoint.handler() : this::rejectHttp,
            limits,
            gate);
    resources.add("the client port", port::close);
    onServing.accept(serveInProcess(context, dispatcher, limits));
    log.info(
        "member {} ({}) of cluster {} listens for clients on {}",
        config.name(),
        context.self(),
        Long.toHexString(context.clusterId()),
        clientSockets.stream().map(ReservedPort::localAddress).toList());
    return port::stopAccepting;
  }

  /** Returns the dispatcher with the observers for metrics, logs and traces. */
  private Dispatcher dispatcher(Engine engine, MemberMetrics measured) {
    Optional<CallTracer> tracing = config.tracing().map(Supplier::get);
    tracing.ifPresent(tracer -> resources.add("tracing", tracer::close));
    List<CallObserver> observers =
        new ArrayList<>(List.of(measured.calls(), new SlowRequestLog(config.slowLimits())));
    tracing.ifPresent(tracer -> observers.add(tracer.observer()));
    return engine.dispatcher(observers);
  }

  private ClientLimits clientLimits(MemberContext context, Dispatcher dispatcher) {
    ClientLimits limits =
        ClientLimits.of(
            config.memory(),
            config.descriptors().clientConnections(),
            context.memory(),
            dispatcher.auth(),
            context.scheduler(),
            config.clientPort().messageBytesMax());
    context.load().setConnectionsMax(limits.connections().connectionsMax());
    log.info(
        "memory plan: {}; up to {} client connections and {} further calls, with a limit of {} open files",
        config.memory(),
        limits.connections().connectionsMax(),
        config.memory().callsMax(),
        config.descriptors().limit());
    return limits;
  }

  private ClientSockets bind(List<URI> urls, String purpose) {
    return ClientSockets.bind(urls, purpose, config.reusePort(), resources);
  }

  private void serveHttp(List<ReservedPort> sockets, HttpHandler handler, ClientLimits limits) {
    if (!sockets.isEmpty()) {
      ClientPort port = ClientPort.serveHttp(sockets, config.clientPort(), handler, limits);
      resources.add("the HTTP port", port::close);
    }
  }

  /** Serves clients in this JVM. Their callbacks may block, so the number of threads is unlimited. */
  private InProcessChannel serveInProcess(
      MemberContext context, Dispatcher dispatcher, ClientLimits limits) {
    Executor callbacks = context.runtime().pool("balsa-client", Integer.MAX_VALUE);
    InProcessChannel channel = new InProcessChannel(dispatcher, callbacks);
    resources.add("the in-process clients", channel::close);
    context
        .timers()
        .repeat(limits.progressInterval(), () -> channel.checkProgress(limits.memory()));
    return channel;
  }

  /** Responds to HTTP requests on a URL that serves only gRPC. */
  private void rejectHttp(HttpExchange exchange) {
    exchange.respond(
        HttpReply.text(
            HttpResponseStatus.MISDIRECTED_REQUEST,
            "this port serves only gRPC; for HTTP, use " + config.urls().listenHttp() + "\n"));
  }
}
