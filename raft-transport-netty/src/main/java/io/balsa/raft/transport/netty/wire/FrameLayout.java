package io.balsa.raft.transport.netty.wire;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The layout of a frame. Stateless and thread-safe. */
public final class FrameLayout {
  /*
   * The layout of all frames, in both directions. Numbers are big-endian.
   *
   *    0                   1                   2                   3
   *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
   *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
   *   |                    length of the body in bytes                |
   *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
   *   |     type      |              CRC32C of type and body          :
   *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
   *   :               |           CRC32C of the above                 :
   *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
   *   :               |              body (protobuf) ...              :
   *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
   *
   * The header has its own checksum, because the length is used before the body has arrived. With a
   * damaged length, the decoder would read the following frames as part of the body, which could
   * take minutes on a quiet connection. TCP's 16-bit checksum isn't enough: it misses about one
   * damaged segment in 65,536, and all damage that happens in network cards and memory.
   */

  /** The size of the header. */
  public static final int HEADER_BYTES = 13;

  /**
   * The size up to which a frame is in direct memory. It is small if the JVM has too little of that for Netty's pool, like the 10 MiB
   * that buildpacks allow.
   */
  public static final int DIRECT_BYTES_MAX =
      PooledByteBufAllocator.defaultNumDirectArena() > 0 ? 2 << 20 : 64 << 10;

  static final int LENGTH_OFFSET = 0;
  static final int TYPE_OFFSET = 4;
  static final int CRC_OFFSET = 5;
  static final int HEADER_CRC_OFFSET = 9;

  private FrameLayout() {}

  /** Encodes a frame into a new buffer, which the caller must release. */
  public static ByteBuf frame(ByteBufAllocator allocator, FrameType type, MessageLite body) {
    int size = body.getSerializedSize();
    ByteBuf frame =
        HEADER_BYTES + size <= DIRECT_BYTES_MAX
            ? allocator.directBuffer(HEADER_BYTES + size, HEADER_BYTES + size)
            : Unpooled.wrappedBuffer(new byte[HEADER_BYTES + size]);
    try {
      ByteBuffer bodyBytes = frame.nioBuffer(HEADER_BYTES, size);
      CodedOutputStream out = CodedOutputStream.newInstance(bodyBytes);
      body.writeTo(out);
      out.flush();
      out.checkNoSpaceLeft();
      return withHeader(frame.writerIndex(HEADER_BYTES + size), type);
    } catch (IOException | RuntimeException e) {
      frame.release();
      throw new AssertionError("a buffer of the computed size is too small", e);
    }
  }

  /** Fills in the header of a frame whose body is complete. */
  static ByteBuf withHeader(ByteBuf frame, FrameType type) {
    int size = frame.readableBytes() - HEADER_BYTES;
    frame.setInt(LENGTH_OFFSET, size).setByte(TYPE_OFFSET, type.code());
    frame.setInt(CRC_OFFSET, crcOf(type.code(), frame.nioBuffer(HEADER_BYTES, size)));
    return frame.setInt(HEADER_CRC_OFFSET, crcOf(frame.nioBuffer(0, HEADER_CRC_OFFSET)));
  }

  static int crcOf(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  static int crcOf(int type, ByteBuffer body) {
    CRC32C crc = new CRC32C();
    crc.update(type);
    crc.update(body);
    return (int) crc.getValue();
  }
}
