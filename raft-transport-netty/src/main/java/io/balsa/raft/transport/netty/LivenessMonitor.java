package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.proto.Ping;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Closes a connection on which nothing arrives. TCP can't detect this behind a proxy, which acknowledges data that it
 * never delivers. Runs on the connection's event loop.
 *
 * <p>The host that opened the connection sends a ping at each tick. The other host sends one only if it has received
 * data since its last tick, so its pings prove that both directions work. Every byte counts, because a ping may wait
 * behind a large frame on a slow link. Silence is measured in ticks, so a pause of this process counts only once.
 */
final class LivenessMonitor extends ChannelInboundHandlerAdapter {
  private static final int TICKS_PER_TIMEOUT = 6;

  private final Duration timeout;
  private final boolean isOpener;
  private int silentTicks;

  /** @param isOpener whether this host has opened the connection */
  LivenessMonitor(Duration timeout, boolean isOpener) {
    this.timeout = timeout;
    this.isOpener = isOpener;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    long nanos = timeout.toNanos() / TICKS_PER_TIMEOUT;
    var ticks =
        context
            .executor()
            .scheduleWithFixedDelay(() -> tick(context), nanos, nanos, TimeUnit.NANOSECONDS);
    context.channel().closeFuture().addListener(closed -> ticks.cancel(false));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    silentTicks = 0;
    context.fireChannelRead(bytes);
  }

  private void tick(ChannelHandlerContext context) {
    Channel channel = context.channel();
    if (silentTicks >= TICKS_PER_TIMEOUT) {
      context.fireExceptionCaught(new IOException("silent for " + timeout.toMillis() + " ms"));
      // This handler is the first of the pipeline, so closing doesn't wait for TLS's close_notify.
      ConnectionPipeline.close(context);
    } else if ((isOpener || silentTicks == 0) && channel.isWritable()) {
      channel
          .writeAndFlush(
              FrameLayout.frame(channel.alloc(), FrameType.PING, Ping.getDefaultInstance()))
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
    silentTicks++;
  }
}
