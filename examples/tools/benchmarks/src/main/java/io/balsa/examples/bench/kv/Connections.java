package io.balsa.examples.bench.kv;

import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;

/**
 * A fixed number of connections, spread evenly over all members. A single thread handles all connections and response
 * callbacks, because the load generator competes with the servers for CPU time. Thread-safe.
 */
public final class Connections implements AutoCloseable {
  private static final int ANSWER_BYTES_MAX = 512 << 20;

  private final EventLoopGroup thread;
  private final List<ManagedChannel> channels = new ArrayList<>();

  private Connections(EventLoopGroup thread) {
    this.thread = thread;
  }

  /** @param tls whether to encrypt the connections, without checking the members' certificates */
  public static Connections open(List<InetSocketAddress> endpoints, int count, boolean tls) {
    boolean epoll = Epoll.isAvailable();
    EventLoopGroup thread =
        new MultiThreadIoEventLoopGroup(
            1, epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    Connections connections = new Connections(thread);
    for (int i = 0; i < count; i++) {
      NettyChannelBuilder channel =
          NettyChannelBuilder.forAddress(endpoints.get(i % endpoints.size()));
      connections.channels.add(
          (tls ? channel.sslContext(trustingAnyone()) : channel.usePlaintext())
              .directExecutor()
              .disableRetry() // gRPC's retry support costs CPU time for every message.
              .eventLoopGroup(thread)
              .channelFactory(() -> newChannel(epoll, tls), InetSocketAddress.class)
              .maxInboundMessageSize(ANSWER_BYTES_MAX)
              .build());
    }
    return connections;
  }

  private static Channel newChannel(boolean epoll, boolean tls) {
    Channel channel = epoll ? new EpollSocketChannel() : new NioSocketChannel();
    if (!tls) {
      channel.pipeline().addFirst(new FrameAligner());
    }
    return channel;
  }

  /** Uses the JDK's TLS, because BoringSSL refuses the certificates of etcd's {@code --auto-tls} (P-521 keys). */
  private static SslContext trustingAnyone() {
    try {
      return GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
          .trustManager(InsecureTrustManagerFactory.INSTANCE)
          .build();
    } catch (SSLException e) {
      throw new HarnessException("can't set up TLS: " + e, e);
    }
  }

  /** Returns the connection of the client with this index. */
  public ManagedChannel of(int client) {
    return channels.get(client % channels.size());
  }

  /** Supplies the connections round-robin, like etcd's client, so that leader and followers receive equal load. */
  public Supplier<ManagedChannel> roundRobin() {
    AtomicInteger calls = new AtomicInteger();
    return () -> of(calls.getAndIncrement() & Integer.MAX_VALUE);
  }

  public int count() {
    return channels.size();
  }

  /** Returns the thread that handles all responses. */
  public ScheduledExecutorService thread() {
    return thread.next();
  }

  /** Returns the endpoint of the reachable member that reports itself as the leader. */
  static InetSocketAddress leader(List<InetSocketAddress> endpoints, boolean tls) {
    for (InetSocketAddress endpoint : endpoints) {
      try (Connections connection = open(List.of(endpoint), 1, tls)) {
        StatusResponse status =
            MaintenanceGrpc.newBlockingStub(connection.of(0))
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .status(StatusRequest.getDefaultInstance());
        if (status.getLeader() == status.getHeader().getMemberId()) {
          return endpoint;
        }
      } catch (StatusRuntimeException e) {
        continue; // This member is down, but another one may be the leader.
      }
    }
    throw new HarnessException("no member reports itself as the leader");
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    try {
      for (ManagedChannel channel : channels) {
        if (!channel.awaitTermination(5, TimeUnit.SECONDS)) {
          break; // Stopping the event loop below closes the remaining channels.
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
