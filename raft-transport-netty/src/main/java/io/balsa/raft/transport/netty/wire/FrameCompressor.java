package io.balsa.raft.transport.netty.wire;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import io.balsa.raft.invariant.Invariant;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;

/**
 * Compresses the frames of one connection as one Zstandard stream, so that a small frame can refer to the content of earlier ones. The
 * peer must receive all results in order. Holds native memory until it is closed. Not thread-safe.
 */
public final class FrameCompressor implements AutoCloseable {
  /*
   * The body of a COMPRESSED_MESSAGES frame:
   *
   *   4 bytes    the length of the original body
   *   4 bytes    the original frame's checksum, which also covers faults of the library and of its memory
   *   the rest   the next blocks of the stream, which yield exactly the original body
   */

  /** Larger frames are never compressed, because one of them would occupy the I/O thread for too long. */
  public static final int BYTES_MAX = 2 << 20;

  static final int PREFIX_BYTES = 2 * Integer.BYTES;

  /** Both ends keep the last 128 KiB of the stream. */
  static final int WINDOW_LOG = 17;

  private static final int LEVEL = 1;

  private final ZstdCompressCtx stream = new ZstdCompressCtx();

  public FrameCompressor() {
    stream.setLevel(LEVEL).setWindowLog(WINDOW_LOG);
  }

  /** Returns the compressed form of a {@link FrameType#MESSAGES} frame in a direct buffer. The caller must release both. */
  public ByteBuf compress(ByteBuf plain) {
    int size = plain.readableBytes() - FrameLayout.HEADER_BYTES;
    int room = (int) Zstd.compressBound(size);
    ByteBuf frame = plain.alloc().directBuffer(FrameLayout.HEADER_BYTES + PREFIX_BYTES + room);
    try {
      frame
          .writerIndex(FrameLayout.HEADER_BYTES)
          .writeInt(size)
          .writeInt(plain.getInt(FrameLayout.CRC_OFFSET));
      ByteBuffer target = frame.nioBuffer(frame.writerIndex(), room);
      ByteBuffer source = plain.nioBuffer(FrameLayout.HEADER_BYTES, size);
      boolean isFlushed = stream.compressDirectByteBufferStream(target, source, EndDirective.FLUSH);
      Invariant.check(isFlushed && !source.hasRemaining(), "a compressed frame exceeds its bound");
      frame.writerIndex(frame.writerIndex() + room - target.remaining());
      return FrameLayout.withHeader(frame, FrameType.COMPRESSED_MESSAGES).retain();
    } finally {
      frame.release();
    }
  }

  @Override
  public void close() {
    stream.close();
  }
}
