package io.balsa.raft.transport.netty;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.StandardSocketOptions;
import java.util.concurrent.ThreadFactory;

/**
 * The socket implementation: Linux's epoll if Netty's native library can be loaded, otherwise Java's NIO. Stateless.
 */
enum SocketTypes {
  EPOLL,
  NIO;

  private static final int ACCEPT_BACKLOG = 1024;

  /**
   * Limits the encoded frames in memory per connection. Further messages stay in the send queue, where they share their
   * payloads with the entry cache.
   */
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(512 << 10, 1 << 20);

  /** With a heap of up to 512 MB, the default allocator of Netty 4.2 doesn't reuse buffers of more than 16 KB. */
  private static final ByteBufAllocator ALLOCATOR = PooledByteBufAllocator.DEFAULT;

  static SocketTypes best() {
    return Epoll.isAvailable() ? EPOLL : NIO;
  }

  /**
   * Creates event loops with classes that exist in Netty 4.1 and in 4.2. Netty 4.2 deprecates these classes, but many
   * frameworks still set the version of Netty to 4.1 for the whole application.
   */
  @SuppressWarnings("deprecation")
  EventLoopGroup eventLoops(int threads, ThreadFactory threadFactory) {
    return switch (this) {
      case EPOLL -> new EpollEventLoopGroup(threads, threadFactory);
      case NIO -> new NioEventLoopGroup(threads, threadFactory);
    };
  }

  /** Configures outbound connections. Addresses must be resolved. */
  Bootstrap connecting(EventLoop loop) {
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .disableResolver()
            .option(ChannelOption.ALLOCATOR, ALLOCATOR)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK);
    return switch (this) {
      case EPOLL -> bootstrap.channel(EpollSocketChannel.class);
      case NIO -> bootstrap.channel(NioSocketChannel.class);
    };
  }

  /** Configures the listening socket and its inbound connections. */
  ServerBootstrap listening(EventLoopGroup loops, boolean reusePort) {
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loops)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.SO_BACKLOG, ACCEPT_BACKLOG)
            .childOption(ChannelOption.ALLOCATOR, ALLOCATOR)
            .childOption(ChannelOption.TCP_NODELAY, true);
    if (reusePort) {
      ChannelOption<Boolean> option =
          switch (this) {
            case EPOLL -> EpollChannelOption.SO_REUSEPORT;
            case NIO -> NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT);
          };
      bootstrap.option(option, true);
    }
    return switch (this) {
      case EPOLL -> bootstrap.channel(EpollServerSocketChannel.class);
      case NIO -> bootstrap.channel(NioServerSocketChannel.class);
    };
  }
}
