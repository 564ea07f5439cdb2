package io.balsa.kv.server.port;

import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the connections that one or more listening sockets accept, and closes those that exceed the limit.
 * Thread-safe.
 */
@Sharable
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {
  private final int connectionsMax;
  private final ClientRejections rejections;
  private final AtomicInteger open = new AtomicInteger();

  public ConnectionLimit(int connectionsMax, ClientRejections rejections) {
    this.connectionsMax = connectionsMax;
    this.rejections = rejections;
  }

  public int connectionsMax() {
    return connectionsMax;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    Channel connection = (Channel) message;
    if (open.incrementAndGet() > connectionsMax) {
      open.decrementAndGet();
      rejections.add(Reason.TOO_MANY_CONNECTIONS);
      connection.unsafe().closeForcibly();
      return;
    }
    connection.closeFuture().addListener(closed -> open.decrementAndGet());
    ctx.fireChannelRead(message);
  }
}
