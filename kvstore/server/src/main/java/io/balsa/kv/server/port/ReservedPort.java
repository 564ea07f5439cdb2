package io.balsa.kv.server.port;

import io.balsa.kv.model.StartupException;
import io.balsa.raft.transport.netty.SocketFiles;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import io.netty.util.NetUtil;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A listening socket that is bound before the server starts, so that a port in use is detected before anything is
 * written to the disk. Until the server is ready, connections wait in the kernel's queue.
 */
public final class ReservedPort implements AutoCloseable {
  /** The system's maximum backlog, because clients wait in it when many reconnect at once. */
  private static final int BACKLOG = Math.max(1024, NetUtil.SOMAXCONN);

  private final SocketAddress address;
  private final Closeable socket;
  private final Supplier<ServerChannel> channel;
  private @Nullable ListenerTls tls;

  /** Whether the socket is closed, or belongs to Netty. */
  private boolean isReleased;

  private ReservedPort(
      InetSocketAddress requested, int port, Closeable socket, Supplier<ServerChannel> channel) {
    this(new InetSocketAddress(requested.getAddress(), port), socket, channel);
  }

  private ReservedPort(SocketAddress address, Closeable socket, Supplier<ServerChannel> channel) {
    this.address = address;
    this.socket = socket;
    this.channel = channel;
  }

  /**
   * Binds a Unix socket, or a port even if old connections to it are still in the state TIME_WAIT (SO_REUSEADDR).
   *
   * @param reusePort whether other processes may listen on the same port, too (SO_REUSEPORT)
   * @throws StartupException if the port is in use or the address doesn't belong to this host
   */
  public static ReservedPort bind(SocketAddress address, String purpose, boolean reusePort) {
    try {
      if (address instanceof InetSocketAddress tcp) {
        return Epoll.isAvailable() ? bindForEpoll(tcp, reusePort) : bindForNio(tcp, reusePort);
      }
      UnixDomainSocketAddress file = (UnixDomainSocketAddress) address;
      SocketFiles.free(file.getPath());
      return Epoll.isAvailable() ? bindFileForEpoll(file) : bindFileForNio(file);
    } catch (IOException | RuntimeException e) {
      throw new StartupException(
          "can't listen for " + purpose + " on " + address + ": " + reason(e), e);
    }
  }

  /** Returns the exception's message without Netty's prefix, which names the system call and its error code. */
  private static String reason(Exception e) {
    return String.valueOf(e.getMessage()).replaceFirst("^bind\\(\\.\\.\\) .*\\): ", "");
  }

  /** Creates event loops that serve these sockets: with epoll if it is available, otherwise with NIO. */
  public static EventLoopGroup eventLoops(int threads, ThreadFactory factory) {
    IoHandlerFactory handlers =
        Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    return new MultiThreadIoEventLoopGroup(threads, factory, handlers);
  }

  private static ReservedPort bindForEpoll(InetSocketAddress address, boolean reusePort)
      throws IOException {
    Socket socket = Socket.newSocketStream();
    try {
      socket.setReuseAddress(true);
      socket.setReusePort(reusePort);
      socket.bind(address);
      socket.listen(BACKLOG);
      int port = socket.localAddress().getPort();
      return new ReservedPort(
          address, port, socket::close, () -> new EpollServerSocketChannel(socket.intValue()));
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  private static ReservedPort bindForNio(InetSocketAddress address, boolean reusePort)
      throws IOException {
    ServerSocketChannel socket = ServerSocketChannel.open();
    try {
      socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      if (reusePort) {
        socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
      }
      socket.bind(address, BACKLOG);
      int port = socket.socket().getLocalPort();
      return new ReservedPort(address, port, socket, () -> new NioServerSocketChannel(socket));
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  private static ReservedPort bindFileForEpoll(UnixDomainSocketAddress file) throws IOException {
    Socket socket = Socket.newSocketDomain();
    try {
      socket.bind(new DomainSocketAddress(file.getPath().toString()));
      socket.listen(BACKLOG);
      return new ReservedPort(
          file, socket::close, () -> new EpollServerDomainSocketChannel(socket.intValue()));
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  private static ReservedPort bindFileForNio(UnixDomainSocketAddress file) throws IOException {
    ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      socket.bind(file, BACKLOG);
      return new ReservedPort(file, socket, () -> new NioServerDomainSocketChannel(socket));
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** Returns the Unix socket, or the TCP address with its actual port. */
  public SocketAddress localAddress() {
    return address;
  }

  /** Like {@link #localAddress}, for a socket that is known to use TCP. */
  public InetSocketAddress address() {
    return (InetSocketAddress) address;
  }

  private void deleteFile() throws IOException {
    if (address instanceof UnixDomainSocketAddress file) {
      Files.deleteIfExists(file.getPath());
    }
  }

  /** Adds TLS to all connections that the socket accepts. Call this method before the server starts. */
  public void useTls(ListenerTls settings) {
    tls = settings;
  }

  /** Converts the socket to a Netty channel, which then owns it. Call it once. */
  public ServerChannel toNettyChannel(ConnectionLimit connections) {
    isReleased = true;
    ServerChannel nettyChannel = channel.get();
    if (tls != null) {
      tls.setOn(nettyChannel);
    }
    nettyChannel
        .pipeline()
        .addLast(new AlreadyBound(), new AcceptBackpressure(nettyChannel), connections);
    nettyChannel.closeFuture().addListener(closed -> deleteFile());
    return nettyChannel;
  }

  /** Closes the socket, unless Netty owns it. */
  @Override
  public void close() {
    if (isReleased) {
      return;
    }
    isReleased = true;
    try (socket) {
      deleteFile();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException("can't close the socket on " + address, e);
    }
  }

  /**
   * Replaces Netty's bind operation: the socket is already bound, so this handler only starts accepting connections. It
   * ignores earlier read requests, because the channel has no handler for accepted connections yet.
   */
  private static final class AlreadyBound extends ChannelOutboundHandlerAdapter {
    private boolean isAccepting;

    @Override
    public void bind(ChannelHandlerContext context, SocketAddress address, ChannelPromise promise) {
      isAccepting = true;
      promise.setSuccess();
      context.read();
    }

    @Override
    public void read(ChannelHandlerContext context) {
      if (isAccepting) {
        context.read();
      }
    }
  }
}
