package io.balsa.kv.server.grpc;

import io.balsa.kv.server.port.HandshakeLogger;
import io.balsa.kv.server.port.ListenerTls;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;

/** Adds TLS to a connection if its socket has {@link ListenerTls}, then replaces itself with the next handler. */
final class TlsInstaller extends ChannelHandlerAdapter {
  private final HandshakeLogger handshakes;
  private final ChannelHandler next;

  TlsInstaller(HandshakeLogger handshakes, ChannelHandler next) {
    this.handshakes = handshakes;
    this.next = next;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ctx.channel().config().setOption(ChannelOption.SO_KEEPALIVE, true); // Unix sockets ignore it.
    ChannelPipeline pipeline = ctx.pipeline();
    for (ChannelHandler handler : ListenerTls.decryption(ctx.channel(), handshakes)) {
      pipeline.addBefore(ctx.name(), null, handler);
    }
    pipeline.replace(this, null, next);
  }
}
