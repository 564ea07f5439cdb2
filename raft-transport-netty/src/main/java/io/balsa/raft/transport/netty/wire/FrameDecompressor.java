package io.balsa.raft.transport.netty.wire;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;

/** Reverses a {@link FrameCompressor}. Holds native memory until it is closed, and is useless after a failure. Not thread-safe. */
public final class FrameDecompressor implements AutoCloseable {
  private final ZstdDecompressCtx stream = new ZstdDecompressCtx();
  private final ByteBufAllocator allocator;
  private final int bodyBytesMax;

  public FrameDecompressor(ByteBufAllocator allocator, int bodyBytesMax) {
    this.allocator = allocator;
    this.bodyBytesMax = Math.min(bodyBytesMax, FrameCompressor.BYTES_MAX);
    stream.setLongMax(FrameCompressor.WINDOW_LOG);
  }

  /** Returns the original body. Checks its length before it allocates memory. */
  public byte[] decompress(byte[] compressed) throws WireFormatException {
    ByteBuffer in = ByteBuffer.wrap(compressed);
    int size = in.remaining() > FrameCompressor.PREFIX_BYTES ? in.getInt() : -1;
    if (size < 0 || size > bodyBytesMax) {
      throw new WireFormatException(
          "a compressed frame is truncated, or exceeds the limit of " + bodyBytesMax + " bytes");
    }
    int checksum = in.getInt();
    byte[] body = expand(in, size);
    if (checksum != FrameLayout.crcOf(FrameType.MESSAGES.code(), ByteBuffer.wrap(body))) {
      throw new WireFormatException("checksum mismatch in a decompressed frame");
    }
    return body;
  }

  /**
   * Decompresses the blocks. Copies them through direct memory in pieces, because native code that works on arrays holds up the garbage
   * collector.
   */
  private byte[] expand(ByteBuffer blocks, int size) throws WireFormatException {
    int sourceBytes = Math.min(blocks.remaining(), FrameLayout.DIRECT_BYTES_MAX / 2);
    // The extra byte reveals a stream that yields too much.
    int targetBytes = Math.min(size + 1, FrameLayout.DIRECT_BYTES_MAX / 2);
    byte[] result = new byte[size];
    ByteBuffer body = ByteBuffer.wrap(result);
    ByteBuf scratch = allocator.directBuffer(sourceBytes + targetBytes);
    try {
      ByteBuffer source = scratch.nioBuffer(0, sourceBytes).slice().limit(0);
      ByteBuffer target = scratch.nioBuffer(sourceBytes, targetBytes).slice();
      do {
        if (!source.hasRemaining()) {
          int step = Math.min(blocks.remaining(), sourceBytes);
          source.clear().put(blocks.slice(blocks.position(), step)).flip();
          blocks.position(blocks.position() + step);
        }
        stream.decompressDirectByteBufferStream(target.clear(), source);
        if (target.position() > body.remaining()) {
          throw wrongSize(size);
        }
        body.put(target.flip());
      } while (target.limit() == targetBytes || source.hasRemaining() || blocks.hasRemaining());
      if (body.hasRemaining()) {
        throw wrongSize(size);
      }
      return result;
    } catch (ZstdException e) {
      throw new WireFormatException("a compressed frame is invalid: " + e.getMessage(), e);
    } finally {
      scratch.release();
    }
  }

  private static WireFormatException wrongSize(int size) {
    return new WireFormatException("a compressed frame doesn't yield its " + size + " bytes");
  }

  @Override
  public void close() {
    stream.close();
  }
}
