package io.balsa.examples.bench.kv;

import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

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

  public static Connections open(List<ClusterMember> members, int count) {
    boolean epoll = Epoll.isAvailable();
    EventLoopGroup thread =
        new MultiThreadIoEventLoopGroup(
            1, epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    Connections connections = new Connections(thread);
    for (int i = 0; i < count; i++) {
      int port = members.get(i % members.size()).clientPort();
      connections.channels.add(
          NettyChannelBuilder.forAddress(new InetSocketAddress(FreePorts.HOST, port))
              .usePlaintext()
              .directExecutor()
              .disableRetry() // gRPC's retry support costs CPU time for every message.
              .eventLoopGroup(thread)
              .channelFactory(() -> newChannel(epoll), InetSocketAddress.class)
              .maxInboundMessageSize(ANSWER_BYTES_MAX)
              .build());
    }
    return connections;
  }

  private static Channel newChannel(boolean epoll) {
    Channel channel = epoll ? new EpollSocketChannel() : new NioSocketChannel();
    channel.pipeline().addFirst(new FrameAligner());
    return channel;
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
