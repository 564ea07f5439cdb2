package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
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
      new WriteBufferWaterMark(
          Math.min(512 << 10, 2 * FrameLayout.DIRECT_BYTES_MAX),
          Math.min(1 << 20, 4 * FrameLayout.DIRECT_BYTES_MAX));

  /**
   * The pooled allocator, instead of Netty 4.2's default. With a heap of up to 512 MB, the default allocator doesn't reuse
   * buffers of more than 16 KB.
   */
  private static final ByteBufAllocator ALLOCATOR = PooledByteBufAllocator.DEFAULT;

  static SocketTypes best() {
    return Epoll.isAvailable() ? EPOLL : NIO;
  }

  EventLoopGroup eventLoops(int threads, ThreadFactory threadFactory) {
    IoHandlerFactory handlers =
        switch (this) {
          case EPOLL -> EpollIoHandler.newFactory();
          case NIO -> NioIoHandler.newFactory();
        };
    return new MultiThreadIoEventLoopGroup(threads, threadFactory, handlers);
  }

  static boolean isUnix(Channel connection) {
    return connection instanceof EpollDomainSocketChannel
        || connection instanceof NioDomainSocketChannel;
  }

  private SocketAddress forNetty(SocketAddress address) {
    return this == EPOLL && address instanceof UnixDomainSocketAddress file
        ? new DomainSocketAddress(file.getPath().toString())
        : address;
  }

  /** Configures an outbound connection. The address must be resolved. */
  Bootstrap connecting(EventLoop loop, SocketAddress address) {
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .disableResolver()
            .remoteAddress(forNetty(address))
            .option(ChannelOption.ALLOCATOR, ALLOCATOR)
            .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK);
    if (address instanceof UnixDomainSocketAddress) {
      ChannelFactory<Channel> channels =
          this == EPOLL ? EpollDomainSocketChannel::new : NioDomainSocketChannel::new;
      return bootstrap.channelFactory(channels);
    }
    bootstrap.option(ChannelOption.TCP_NODELAY, true);
    return switch (this) {
      case EPOLL -> bootstrap.channel(EpollSocketChannel.class);
      case NIO -> bootstrap.channel(NioSocketChannel.class);
    };
  }

  /** Configures the listening socket and its inbound connections. */
  ServerBootstrap listening(EventLoopGroup loops, SocketAddress address, boolean reusePort) {
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loops)
            .localAddress(forNetty(address))
            .option(ChannelOption.SO_BACKLOG, ACCEPT_BACKLOG)
            .childOption(ChannelOption.ALLOCATOR, ALLOCATOR);
    if (address instanceof UnixDomainSocketAddress) {
      ChannelFactory<ServerChannel> channels =
          this == EPOLL ? EpollServerDomainSocketChannel::new : NioServerDomainSocketChannel::new;
      return bootstrap.channelFactory(channels);
    }
    bootstrap.option(ChannelOption.SO_REUSEADDR, true).childOption(ChannelOption.TCP_NODELAY, true);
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
