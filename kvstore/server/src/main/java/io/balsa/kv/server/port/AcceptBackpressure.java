package io.balsa.kv.server.port;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Lets a listening socket accept connections only as fast as the event loops set them up. Many clients that reconnect at once
 * then wait in the kernel's backlog, instead of delaying the calls and lease renewals of the connected clients. Confined to the
 * listener's event loop.
 */
final class AcceptBackpressure extends ChannelInboundHandlerAdapter {
  /** The maximum number of accepted connections that the event loops are still setting up. At this number, accepting pauses. */
  static final int PENDING_MAX = 4 * ClientLimits.WORKERS;

  private final Channel listener;

  /** The number of accepted connections that are still being set up: their event loop hasn't begun its next iteration. */
  private int pending;

  /** The connections that must be closed before another one is accepted. */
  private int closing;

  AcceptBackpressure(Channel listener) {
    this.listener = listener;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ctx.fireChannelRead(message); // Assigns the event loop.
    // The connection is pending until its event loop's next iteration. A scheduled task waits for
    // that, unlike a plain one.
    Runnable onSetUp = () -> updateLater(() -> pending--);
    var _ = ((Channel) message).eventLoop().schedule(onSetUp, 0, TimeUnit.NANOSECONDS);
    update(() -> pending++);
  }

  /** Accepts no further connections until this one has released its file descriptor. */
  void pauseUntilClosed(Channel connection) {
    update(() -> closing++);
    connection.closeFuture().addListener(closed -> updateLater(() -> closing--));
  }

  private void update(Runnable change) {
    change.run();
    listener.config().setAutoRead(pending < PENDING_MAX && closing == 0);
  }

  /** Like {@link #update}, but on any thread. */
  private void updateLater(Runnable change) {
    try {
      listener.eventLoop().execute(() -> update(change));
    } catch (RejectedExecutionException e) {
      // The port is closed.
    }
  }
}
