package io.balsa.examples.bench.kv;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.Nullable;

/**
 * Passes only complete HTTP/2 frames to Netty's decoder. If a read ends within a frame, the decoder copies all of the next
 * read, which takes a fifth of the load generator's time for long lists. This handler copies only the incomplete frame. For a
 * client's connection without TLS; runs on its event loop.
 */
final class FrameAligner extends ChannelInboundHandlerAdapter {
  private static final int HEADER_BYTES = 9;

  /** The beginning of a frame; null between two frames. */
  private @Nullable ByteBuf incomplete;

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf in = (ByteBuf) message;
    try {
      ByteBuf frame = incomplete;
      if (frame != null) {
        if (!complete(frame, in)) {
          return;
        }
        incomplete = null;
        ctx.fireChannelRead(frame);
      }
      int end = in.readerIndex();
      while (end + frameBytes(in, end) <= in.writerIndex()) {
        end += frameBytes(in, end);
      }
      if (end < in.writerIndex()) {
        incomplete =
            ctx.alloc().ioBuffer(frameBytes(in, end)).writeBytes(in, end, in.writerIndex() - end);
      }
      ctx.fireChannelRead(in.writerIndex(end).retain());
    } finally {
      in.release();
    }
  }

  /** Moves the missing bytes to the frame, and returns whether they sufficed. */
  private static boolean complete(ByteBuf frame, ByteBuf in) {
    while (in.isReadable() && frame.writerIndex() < frameBytes(frame, 0)) {
      int missing = frameBytes(frame, 0) - frame.writerIndex();
      frame.writeBytes(in, Math.min(missing, in.readableBytes()));
    }
    return frame.writerIndex() == frameBytes(frame, 0);
  }

  /** Returns the size of the frame at an index, or that of a header if the header is incomplete. */
  private static int frameBytes(ByteBuf buffer, int index) {
    boolean hasHeader = buffer.writerIndex() - index >= HEADER_BYTES;
    return HEADER_BYTES + (hasHeader ? buffer.getUnsignedMedium(index) : 0);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (incomplete != null) {
      incomplete.release();
      incomplete = null;
    }
  }
}
