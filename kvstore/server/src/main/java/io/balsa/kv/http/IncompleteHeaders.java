package io.balsa.kv.http;

import io.balsa.kv.call.EncodedRequest;
import io.balsa.kv.rpc.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.Map;

/**
 * Limits the memory for headers that a connection is still receiving. Closes the connection if there is no memory for
 * them. Must be placed before the decoder of the protocol. Runs on the connection's event loop.
 */
public final class IncompleteHeaders extends ChannelInboundHandlerAdapter {
  /** The undecoded bytes that an HTTP/2 connection may hold without reserving memory. They may belong to a frame of any type. */
  private static final int HTTP2_UNCOUNTED_BYTES = 32 << 10;

  /** The memory that is charged for each header's objects, in addition to its text. */
  static final int HEADER_BYTES = 64;

  /** The received bytes are in memory twice: as bytes and as text. */
  private static final int COPIES = 2;

  private final MemoryBudget.Reservation memory;
  private final int uncountedBytes;
  private final long bytesMax;

  /** The bytes received since the decoder last completed a part of the protocol: a frame or a request's head. */
  private long undecodedBytes;

  private long reservedBytes;

  /** The size of the largest request head so far. It stays reserved, because the decoder's buffer never shrinks. */
  private long keptBytes;

  private IncompleteHeaders(MemoryBudget headers, int uncountedBytes, long bytesMax) {
    this.memory = headers.open();
    this.uncountedBytes = uncountedBytes;
    this.bytesMax = bytesMax;
  }

  /**
   * Returns a handler for HTTP/2. It needs no size limit of its own, because the decoder's limit counts an overhead for each
   * header.
   */
  public static IncompleteHeaders ofHttp2(MemoryBudget headers) {
    return new IncompleteHeaders(headers, HTTP2_UNCOUNTED_BYTES, Long.MAX_VALUE);
  }

  /**
   * Returns a handler for HTTP/1.1. It has its own size limit, because the decoder limits the text of the first line and of the
   * headers, but not their number.
   */
  static IncompleteHeaders ofHttp1(MemoryBudget headers) {
    return new IncompleteHeaders(
        headers, EncodedRequest.UNCOUNTED_BYTES, 2L * HttpConnection.HEADER_BYTES_MAX);
  }

  /** Called for each header and trailer of HTTP/1.1. */
  void onHeader() {
    undecodedBytes += HEADER_BYTES;
  }

  /**
   * Called for each decoded part of HTTP/1.1. The memory of a request head stays reserved until the connection closes, because
   * the decoder's buffer never shrinks.
   */
  void onPart(Object part) {
    if (part instanceof HttpRequest head) {
      keep(head.uri().length() + head.method().name().length(), head.headers());
    } else if (part instanceof LastHttpContent last) {
      keep(0, last.trailingHeaders());
    }
    onDecoded();
  }

  private void keep(long lineBytes, HttpHeaders headers) {
    long bytes = lineBytes;
    for (Map.Entry<String, String> header : headers) {
      bytes += HEADER_BYTES + header.getKey().length() + header.getValue().length();
    }
    keptBytes = Math.max(Math.max(keptBytes, reservedBytes), bytes);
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
    long needed = Math.max(undecodedBytes, keptBytes);
    if (needed > uncountedBytes) {
      reservedBytes = needed;
      if (needed > bytesMax || !memory.tryExtend(COPIES * needed)) {
        ClientSession.of(ctx.channel()).onInputRefused(ctx.channel());
        var _ = ctx.close();
      }
    } else if (reservedBytes > 0) {
      reservedBytes = 0;
      memory.set(0);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    memory.close();
  }
}
