package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.CoalescingBufferQueue;

/**
 * Limits the direct memory of a connection. A socket, and TLS, copy all that is written to direct memory at once. A large frame, or one
 * behind a long backlog, therefore waits on the heap, and is passed on piece by piece. Runs on the connection's event loop.
 */
final class PacedWrites extends ChannelOutboundHandlerAdapter {
  private static final int PIECE_BYTES = Math.min(256 << 10, FrameLayout.DIRECT_BYTES_MAX);

  /** Counts towards the channel's writability, like the socket's own queue. */
  private final CoalescingBufferQueue waiting;

  private boolean isPacing;

  PacedWrites(Channel channel) {
    waiting = new CoalescingBufferQueue(channel, 4, true);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    ByteBuf frame = (ByteBuf) message;
    if (!isPacing
        && frame.readableBytes() <= FrameLayout.DIRECT_BYTES_MAX
        && context.channel().bytesBeforeWritable() <= FrameLayout.DIRECT_BYTES_MAX) {
      var _ = context.write(frame, promise);
      return;
    }
    waiting.add(onHeap(frame), promise);
    if (!isPacing) {
      isPacing = true;
      writePiece(context);
    }
  }

  private static ByteBuf onHeap(ByteBuf frame) {
    if (!frame.isDirect()) {
      return frame;
    }
    try {
      return Unpooled.copiedBuffer(frame);
    } finally {
      frame.release();
    }
  }

  private void writePiece(ChannelHandlerContext context) {
    ChannelPromise piece = context.newPromise();
    ByteBuf bytes = waiting.remove(PIECE_BYTES, piece);
    piece.addListener(written -> {
      if (!written.isSuccess()) {
        ConnectionPipeline.close(context); // The peer has only a part of a frame.
        waiting.releaseAndFailAll(context, written.cause());
      }
      isPacing = !waiting.isEmpty();
      if (isPacing) {
        writePiece(context);
      }
    });
    var _ = context.writeAndFlush(bytes, piece);
  }
}
