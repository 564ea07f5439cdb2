package io.balsa.kv.server.grpc;

import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.ReservedPort;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/** Serves gRPC and HTTP on the same sockets. Opened and closed once, by the thread that runs the server. */
public final class ClientPort implements AutoCloseable {

  /** A message may exceed the maximum request size by this amount, as in etcd. */
  private static final int ENVELOPE_BYTES = 512 * 1024;

  /**
   * The maximum size of a JSON body, as a multiple of the maximum message size. JSON is longer than protobuf, because
   * Base64 adds a third to each value and the field names are spelled out.
   */
  private static final int JSON_FACTOR = 2;

  /** HTTP/2 passes at most this much to the socket at once. The default of 64 KB would need many more system calls. */
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(128 << 10, 256 << 10);

  /** The period to which {@link ClientLimits#cancellationsMax} applies. */
  private static final int CANCELLATIONS_SECONDS = 10;

  private static final Duration DRAIN_MAX = Duration.ofSeconds(2);
  private static final Duration CLOSE_MAX = Duration.ofSeconds(2);

  private final EventLoopGroup acceptor;
  private final EventLoopGroup workers;
  private final Server server;

  /**
   * @param keepAliveMinTime minimum time between pings of a client; a client that pings more often is disconnected
   * @param keepAliveInterval idle time after which a client is pinged
   * @param keepAliveTimeout time after which a client that doesn't answer the ping is disconnected
   */
  public record Settings(
      int requestBytesMax,
      int concurrentStreamsMax,
      Duration keepAliveMinTime,
      Duration keepAliveInterval,
      Duration keepAliveTimeout) {

    public int messageBytesMax() {
      return requestBytesMax + ENVELOPE_BYTES;
    }

    public int jsonBytesMax() {
      return JSON_FACTOR * messageBytesMax();
    }
  }

  private ClientPort(EventLoopGroup acceptor, EventLoopGroup workers, Server server) {
    this.acceptor = acceptor;
    this.workers = workers;
    this.server = server;
  }

  /** Starts serving. Takes ownership of the sockets, even if it throws. */
  public static ClientPort serve(
      List<ReservedPort> sockets,
      Settings settings,
      List<ServerServiceDefinition> services,
      HttpHandler http,
      ClientLimits limits,
      ConnectionGate gate) {
    EventLoopGroup acceptor = eventLoops(1, "kv-accept");
    EventLoopGroup workers = eventLoops(ClientLimits.WORKERS, "kv-client");
    return start(sockets, settings, services, http, limits, gate, acceptor, workers);
  }

  /** Like {@link #serve}, but without gRPC services and with one thread, for example for metrics and health checks. */
  public static ClientPort serveHttp(
      List<ReservedPort> sockets, Settings settings, HttpHandler http, ClientLimits limits) {
    EventLoopGroup thread = eventLoops(1, "kv-http-port");
    return start(sockets, settings, List.of(), http, limits, new ConnectionGate(), thread, thread);
  }

  private static ClientPort start(
      List<ReservedPort> sockets,
      Settings settings,
      List<ServerServiceDefinition> services,
      HttpHandler http,
      ClientLimits limits,
      ConnectionGate gate,
      EventLoopGroup acceptor,
      EventLoopGroup workers) {
    OpenCalls calls = new OpenCalls(limits);
    calls.startChecks(workers.next());
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(sockets.get(0).localAddress())
            .channelFactory(channels(sockets, limits))
            .bossEventLoopGroup(acceptor)
            .workerEventLoopGroup(workers)
            // Handlers run on the event loops: they never block, and passing a call to another
            // thread would take ten times as long as the call itself.
            .directExecutor()
            // Unset SO_KEEPALIVE, or Netty would warn about each connection to a Unix socket.
            // SocketInitializer sets the option instead.
            .withChildOption(ChannelOption.SO_KEEPALIVE, null)
            .withChildOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
            .protocolNegotiator(
                new PortMultiplexer(http, settings.jsonBytesMax(), limits, calls, gate))
            // Disables gRPC's handshake timeout, because HTTP/1.1 connections never complete that
            // handshake. PrefaceDetector closes connections on which the client sends nothing.
            .handshakeTimeout(365, TimeUnit.DAYS)
            .maxInboundMessageSize(settings.messageBytesMax())
            .maxInboundMetadataSize(limits.headerBytesMax())
            .maxConcurrentCallsPerConnection(settings.concurrentStreamsMax())
            .permitKeepAliveTime(settings.keepAliveMinTime().toNanos(), TimeUnit.NANOSECONDS)
            // Idle clients may ping, too, because many clients are configured to do so.
            .permitKeepAliveWithoutCalls(true)
            .flowControlWindow(ClientLimits.FLOW_CONTROL_WINDOW_BYTES)
            .maxRstFramesPerWindow(limits.cancellationsMax(), CANCELLATIONS_SECONDS)
            .keepAliveTime(settings.keepAliveInterval().toNanos(), TimeUnit.NANOSECONDS)
            .keepAliveTimeout(settings.keepAliveTimeout().toNanos(), TimeUnit.NANOSECONDS);
    sockets.stream().skip(1).forEach(socket -> builder.addListenAddress(socket.localAddress()));
    services.forEach(service -> builder.addService(PacedCall.pace(service, limits.scheduler())));
    try {
      return new ClientPort(acceptor, workers, builder.build().start());
    } catch (IOException e) {
      sockets.forEach(ReservedPort::close);
      stop(acceptor);
      stop(workers);
      throw new StartupException("can't open the client port: " + e.getMessage(), e);
    }
  }

  /**
   * Returns a factory that gRPC calls once for each address, in order and on one thread. Each call returns the Netty
   * channel of the next socket.
   */
  private static io.netty.channel.ChannelFactory<io.netty.channel.ServerChannel> channels(
      List<ReservedPort> sockets, ClientLimits limits) {
    Queue<ReservedPort> remaining = new ArrayDeque<>(sockets);
    return () -> remaining.remove().toNettyChannel(limits.connections());
  }

  private static EventLoopGroup eventLoops(int threads, String name) {
    return ReservedPort.eventLoops(threads, new DefaultThreadFactory(name, true));
  }

  /** Rejects new connections and calls; calls in flight continue. */
  public void stopAccepting() {
    server.shutdown();
  }

  /** Stops accepting calls, waits a few seconds at most for the calls in flight, then cancels the remaining calls. */
  @Override
  public void close() {
    server.shutdown();
    try {
      if (!server.awaitTermination(DRAIN_MAX.toMillis(), TimeUnit.MILLISECONDS)) {
        server.shutdownNow();
        server.awaitTermination(CLOSE_MAX.toMillis(), TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
    stop(acceptor);
    stop(workers);
  }

  private static void stop(EventLoopGroup group) {
    group.shutdownGracefully(0, CLOSE_MAX.toMillis(), TimeUnit.MILLISECONDS).syncUninterruptibly();
  }
}
