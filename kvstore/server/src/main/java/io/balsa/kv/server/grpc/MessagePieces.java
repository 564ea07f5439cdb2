package io.balsa.kv.server.grpc;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.range.EncodedRange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends one long message in pieces, which gRPC takes for messages of their own. gRPC would otherwise copy the whole
 * message to direct memory, and send it in one burst (decision 41). As the last handler of a connection's pipeline, this
 * class removes the header and the mark of each piece. Stateless.
 *
 * <pre>
 *   gRPC writes           │ header │ mark │ header │ mess │   │ header │ mark │ age │
 *   the client receives                   │ header │ mess │                   │ age │
 * </pre>
 */
@Sharable
final class MessagePieces extends ChannelOutboundHandlerAdapter {
  /** The maximum size of a piece. Sending one takes a fraction of a millisecond, during which other calls may have to wait. */
  static final int PIECE_BYTES = 256 << 10;

  /** The compression flag and the length of a message. */
  private static final int HEADER_BYTES = 1 + Integer.BYTES;

  /**
   * The random prefix that identifies a piece of a split message. Clients never receive it, so they can't store a value that
   * looks like a piece.
   */
  private static final ByteString MARK = randomMark();

  private static ByteString randomMark() {
    byte[] mark = new byte[16];
    new SecureRandom().nextBytes(mark);
    return ByteString.copyFrom(mark);
  }

  /** Splits a response without copying it. gRPC must flush after each piece, as it does for a streaming method. */
  static List<EncodedRange> of(EncodedRange range) {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).putInt(1, range.size());
    ByteString whole = ByteString.copyFrom(header).concat(ByteString.copyFrom(range.parts()));
    List<EncodedRange> pieces = new ArrayList<>();
    int from = 0;
    while (from < whole.size()) {
      int to = from + Math.min(PIECE_BYTES, whole.size() - from);
      pieces.add(new EncodedRange(range.revision(), List.of(MARK, whole.substring(from, to))));
      from = to;
    }
    return pieces;
  }

  /**
   * Strips the header and the {@link #MARK} from each piece. gRPC's flow control stays correct: it has counted the original size,
   * and releases the same amount after the write.
   */
  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBufHolder frame && isPiece(frame.content())) {
      frame.content().skipBytes(HEADER_BYTES + MARK.size());
    }
    var _ = ctx.write(message, promise);
  }

  private static boolean isPiece(ByteBuf frame) {
    if (frame.readableBytes() < HEADER_BYTES + MARK.size()) {
      return false;
    }
    int difference = 0; // No early exit, whose timing would reveal the mark.
    for (int i = 0; i < MARK.size(); i++) {
      difference |= frame.getByte(frame.readerIndex() + HEADER_BYTES + i) ^ MARK.byteAt(i);
    }
    return difference == 0;
  }
}
