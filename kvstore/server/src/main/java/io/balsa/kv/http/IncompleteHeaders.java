package io.balsa.kv.http;

import io.balsa.kv.rpc.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Limits the memory for headers that a connection is still receiving. Closes the connection if there is no memory for
 * them. Must be placed before the decoder of the protocol. Runs on the connection's event loop.
 */
public final class IncompleteHeaders extends ChannelInboundHandlerAdapter {
  /** Fewer bytes reserve no memory. The socket returns at most this much at a time. */
  private static final int UNCOUNTED_BYTES = 64 << 10;

  /** The received bytes are in memory twice: as bytes and as text. */
  private static final int COPIES = 2;

  private final MemoryBudget.Reservation memory;

  /** The bytes received since the decoder last completed a part of the protocol: a frame or a request's head. */
  private long undecodedBytes;

  private boolean hasReserved;

  public IncompleteHeaders(MemoryBudget requests) {
    this.memory = requests.open();
  }

  /** Called when the decoder has completed a part of the protocol. */
  public void onDecoded() {
    undecodedBytes = 0;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf bytes) {
      undecodedBytes += bytes.readableBytes();
    }
    ctx.fireChannelRead(message);
    if (undecodedBytes > UNCOUNTED_BYTES) {
      hasReserved = true;
      if (!memory.tryExtend(COPIES * undecodedBytes)) {
        var unused = ctx.close();
      }
    } else if (hasReserved) {
      hasReserved = false;
      memory.set(0);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    memory.close();
  }
}
