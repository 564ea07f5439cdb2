package io.balsa.kv.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;

/**
 * Ignores a WebSocket's pings while the client doesn't read. Otherwise, the unread responses to its pings could fill the
 * memory. Must be placed before the handler that responds to pings.
 */
final class PingLimiter extends ChannelInboundHandlerAdapter {

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof PingWebSocketFrame ping && !ctx.channel().isWritable()) {
      ping.release();
      if (!ctx.channel().config().isAutoRead()) {
        ctx.read(); // A ping doesn't count as the client's next message.
      }
    } else {
      ctx.fireChannelRead(message);
    }
  }
}
