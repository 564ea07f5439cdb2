package io.balsa.kv.server.grpc;

import io.balsa.kv.server.port.HandshakeLogger;
import io.balsa.kv.server.port.ListenerTls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.epoll.EpollSocketChannelConfig;
import io.netty.channel.socket.SocketChannel;

/**
 * Sets the options of an accepted socket, and adds TLS if its port has {@link ListenerTls}. Then replaces itself with the
 * next handler.
 */
final class SocketInitializer extends ChannelHandlerAdapter {
  private final HandshakeLogger handshakes;
  private final int unsentBytesMax;
  private final ChannelHandler next;

  SocketInitializer(HandshakeLogger handshakes, int unsentBytesMax, ChannelHandler next) {
    this.unsentBytesMax = unsentBytesMax;
    this.handshakes = handshakes;
    this.next = next;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    setOptions(ctx.channel());
    ChannelPipeline pipeline = ctx.pipeline();
    for (ChannelHandler handler : ListenerTls.decryption(ctx.channel(), handshakes)) {
      pipeline.addBefore(ctx.name(), null, handler);
    }
    pipeline.replace(this, null, next);
  }

  /**
   * Limits the socket's unsent bytes, and enables TCP keep-alives. Only a Unix socket gets a fixed send buffer: for TCP, that
   * would turn off the kernel's autotuning (decision 91).
   */
  private void setOptions(Channel socket) {
    ChannelConfig config = socket.config();
    if (socket instanceof SocketChannel) {
      config.setOption(ChannelOption.SO_KEEPALIVE, true);
    } else {
      config.setOption(ChannelOption.SO_SNDBUF, unsentBytesMax);
    }
    if (config instanceof EpollSocketChannelConfig linux) {
      linux.setTcpNotSentLowAt(unsentBytesMax);
    }
  }
}
