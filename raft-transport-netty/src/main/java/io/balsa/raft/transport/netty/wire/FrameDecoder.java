package io.balsa.raft.transport.netty.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of one connection into {@link Frame}s. Checks the length before it allocates the body's array. The
 * body is copied once, and decoded messages share the array. After an invalid frame, the decoder fires a
 * {@link WireFormatException} and ignores all further data, because it can't find the next frame. Runs on the
 * connection's event loop.
 */
public final class FrameDecoder extends ChannelInboundHandlerAdapter {
  /** The first two bytes of a TLS connection. */
  private static final byte TLS_HANDSHAKE = 0x16;

  private static final byte TLS_MAJOR_VERSION = 0x03;

  private final byte[] header = new byte[FrameLayout.HEADER_BYTES];

  private int bodyBytesMax;
  private int headerBytes;
  private byte @Nullable [] body;
  private int bodyBytes;
  private boolean stopped;
  private IntPredicate admission = bytes -> true;
  private int bytesToSkip;

  public FrameDecoder(int bodyBytesMax) {
    this.bodyBytesMax = bodyBytesMax;
  }

  /** Sets the size limit for the bodies of all subsequent frames. */
  public void limitBodiesTo(int bytesMax) {
    bodyBytesMax = bytesMax;
  }

  /** Skips each subsequent frame whose body's size the predicate refuses, without allocating memory for it. */
  public void admitBodies(IntPredicate hasRoom) {
    admission = hasRoom;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf in = (ByteBuf) message;
    try {
      while (in.isReadable() && !stopped) {
        take(context, in);
      }
    } catch (WireFormatException e) {
      stopped = true;
      body = null;
      context.fireExceptionCaught(e);
    } finally {
      ReferenceCountUtil.release(in);
    }
  }

  private void take(ChannelHandlerContext context, ByteBuf in) throws WireFormatException {
    if (bytesToSkip > 0) {
      int step = Math.min(in.readableBytes(), bytesToSkip);
      in.skipBytes(step);
      bytesToSkip -= step;
      return;
    }
    if (body == null) {
      int step = Math.min(in.readableBytes(), header.length - headerBytes);
      in.readBytes(header, headerBytes, step);
      headerBytes += step;
      if (headerBytes < header.length) {
        return;
      }
      int length = checkedLength();
      if (!admission.test(length)) {
        bytesToSkip = length;
        headerBytes = 0;
        return;
      }
      body = new byte[length];
    }
    int step = Math.min(in.readableBytes(), body.length - bodyBytes);
    in.readBytes(body, bodyBytes, step);
    bodyBytes += step;
    if (bodyBytes == body.length) {
      finish(context, body);
    }
  }

  private int checkedLength() throws WireFormatException {
    ByteBuffer in = ByteBuffer.wrap(header);
    int claimed = in.getInt(FrameLayout.HEADER_CRC_OFFSET);
    int computed = FrameLayout.crcOf(in.slice(0, FrameLayout.HEADER_CRC_OFFSET));
    if (claimed != computed) {
      if (new String(header, StandardCharsets.ISO_8859_1).startsWith("HTTP/1.")) {
        throw new WireFormatException(
            "the other host is an HTTP server, such as etcd, and doesn't run Balsa",
            new ProtocolException("an HTTP response"));
      }
      if (header[0] == TLS_HANDSHAKE && header[1] == TLS_MAJOR_VERSION) {
        throw new WireFormatException(
            "the other host uses TLS, but this port doesn't; enable TLS on both hosts or on none");
      }
      throw new WireFormatException(
          String.format(
              "checksum mismatch in a frame header: computed %08x, received %08x",
              computed, claimed));
    }
    int length = in.getInt(FrameLayout.LENGTH_OFFSET);
    if (length < 0 || length > bodyBytesMax) {
      throw new WireFormatException(
          "a frame has a body of "
              + Integer.toUnsignedString(length)
              + " bytes, but the limit is "
              + bodyBytesMax);
    }
    return length;
  }

  private void finish(ChannelHandlerContext context, byte[] complete) throws WireFormatException {
    int typeCode = header[FrameLayout.TYPE_OFFSET];
    int claimed = ByteBuffer.wrap(header).getInt(FrameLayout.CRC_OFFSET);
    int computed = FrameLayout.crcOf(typeCode, ByteBuffer.wrap(complete));
    if (claimed != computed) {
      throw new WireFormatException(
          String.format(
              "checksum mismatch in a frame of %d bytes: computed %08x, received %08x",
              complete.length, computed, claimed));
    }
    headerBytes = 0;
    body = null;
    bodyBytes = 0;
    context.fireChannelRead(new Frame(FrameType.ofCode(typeCode), complete));
  }
}
