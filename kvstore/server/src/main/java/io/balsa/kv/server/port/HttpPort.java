package io.balsa.kv.server.port;

import io.balsa.kv.http.HttpConnection;
import io.balsa.kv.http.HttpHandler;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Serves only HTTP/1.1, with and without TLS, for example for metrics and health checks. */
public final class HttpPort implements AutoCloseable {
  private final EventLoopGroup eventLoop;

  private HttpPort(EventLoopGroup eventLoop) {
    this.eventLoop = eventLoop;
  }

  /** Starts serving, with one thread for all connections. Takes ownership of the sockets. */
  public static HttpPort serve(
      List<ReservedPort> sockets, HttpHandler handler, int bodyBytesMax, ClientLimits limits) {
    EventLoopGroup eventLoop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("kv-http-port", true), ReservedPort.ioHandlers());
    HandshakeLogger handshakes = new HandshakeLogger();
    ChannelInitializer<Channel> connections =
        new ChannelInitializer<>() {
          @Override
          protected void initChannel(Channel connection) {
            ListenerTls.decryption(connection, handshakes).forEach(connection.pipeline()::addLast);
            HttpConnection.addTo(
                connection.pipeline(), handler, bodyBytesMax, limits.memory().requests());
          }
        };
    for (ReservedPort socket : sockets) {
      new ServerBootstrap()
          .group(eventLoop)
          .channelFactory(() -> socket.toNettyChannel(limits.connections()))
          .childHandler(connections)
          .bind(socket.localAddress())
          .syncUninterruptibly();
    }
    return new HttpPort(eventLoop);
  }

  @Override
  public void close() {
    eventLoop.shutdownGracefully(0, 2, TimeUnit.SECONDS).syncUninterruptibly();
  }
}
