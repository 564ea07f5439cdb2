package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.wire.FrameCompressor;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Decides which frames of one connection are compressed (decision 92). Runs on the connection's event loop. */
final class OutboundCompression implements UnaryOperator<ByteBuf> {
  /** The minimum size of a frame to compress. For smaller frames, the saving is minor compared with the packet's headers. */
  private static final int BYTES_MIN = 256;

  private final Channel channel;
  private final CompressionBudget budget;
  private final boolean isForced;
  private final int bytesMax;
  private @Nullable FrameCompressor compressor;

  private OutboundCompression(Channel channel, ConnectionSettings settings) {
    this.channel = channel;
    this.budget = settings.compressionBudget();
    this.isForced = settings.config().compression() == Compression.ALWAYS;
    // Compresses frames of at most half the size limit, because random data grows a little, and
    // must still fit into a frame.
    this.bytesMax = Math.min(FrameCompressor.BYTES_MAX, settings.config().frameBytesMax() / 2);
  }

  /**
   * Returns a function that compresses outgoing frames of messages, if the settings and the peer allow that. It takes ownership
   * of its argument, and returns the frame to write.
   */
  static UnaryOperator<ByteBuf> of(
      Channel channel, ConnectionSettings settings, boolean peerAccepts) {
    Compression setting = settings.config().compression();
    boolean isRemote =
        channel.remoteAddress() instanceof InetSocketAddress tcp
            && !tcp.getAddress().isLoopbackAddress();
    return peerAccepts
            && setting.isAllowedOn(channel)
            && (isRemote || setting == Compression.ALWAYS)
        ? new OutboundCompression(channel, settings)
        : UnaryOperator.identity();
  }

  @Override
  public ByteBuf apply(ByteBuf plain) {
    int size = plain.readableBytes();
    if (size < BYTES_MIN || size > bytesMax || !plain.isDirect()) {
      return plain;
    }
    long startedAt = System.nanoTime();
    if (!isForced && !budget.isAvailable(startedAt)) {
      return plain;
    }
    try {
      ByteBuf compressed = compressor().compress(plain);
      plain.release();
      budget.charge(startedAt, System.nanoTime(), (double) compressed.readableBytes() / size);
      return compressed;
    } catch (RuntimeException | Error e) {
      channel.pipeline().fireExceptionCaught(e); // Only a new connection can begin a new stream.
      return plain;
    }
  }

  private FrameCompressor compressor() {
    if (compressor == null) {
      FrameCompressor created = new FrameCompressor();
      channel.closeFuture().addListener(closed -> created.close());
      compressor = created;
    }
    return compressor;
  }
}
