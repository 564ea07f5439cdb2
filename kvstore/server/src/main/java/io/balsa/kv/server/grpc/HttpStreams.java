package io.balsa.kv.server.grpc;

import io.balsa.kv.call.EncodedRequest;
import io.balsa.kv.http.HttpConnection;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.server.port.ClientLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.HttpConversionUtil;
import io.netty.util.AsciiString;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Takes the requests that aren't gRPC calls from an HTTP/2 connection, and serves each as an {@link HttpStream}. Runs on
 * the connection's event loop.
 */
final class HttpStreams {
  private static final AsciiString GRPC = AsciiString.cached("application/grpc");

  /** The size that is counted for each header in addition to its name and value (RFC 9113 §6.5.2). */
  private static final int HEADER_OVERHEAD_BYTES = 32;

  /** Headers are in memory as bytes and as text. */
  private static final int HEADER_COPIES = 2;

  private final CallGuard guard;
  private final Http2ConnectionHandler http2;
  private final ClientLimits limits;
  private final Service service;
  private final Http2Connection.PropertyKey key;

  /** The highest stream id so far. Ids ascend, so further headers on a stream with this or a lower id are trailers. */
  private int lastStreamId;

  /**
   * What the connections of a port share.
   *
   * @param handlers adds the handlers of a request
   * @param waitingRequests enforces {@link ClientLimits#waitingRequestsMax}
   */
  record Service(Consumer<ChannelPipeline> handlers, Semaphore waitingRequests) {}

  HttpStreams(CallGuard guard, Http2ConnectionHandler http2, ClientLimits limits, Service service) {
    this.guard = guard;
    this.http2 = http2;
    this.limits = limits;
    this.service = service;
    this.key = http2.connection().newKey();
  }

  /** Handles the headers of a plain HTTP request and returns true. Returns false if they belong to a gRPC call. */
  boolean takesHeaders(
      ChannelHandlerContext ctx, Http2Stream stream, Http2Headers headers, boolean isLast) {
    if (stream.id() <= lastStreamId) {
      return takesData(stream, Unpooled.EMPTY_BUFFER, isLast);
    }
    lastStreamId = stream.id();
    if (headers.get(HttpHeaderNames.CONTENT_TYPE) instanceof AsciiString type
        && (type.equals(GRPC) || type.toLowerCase().startsWith(GRPC))) {
      return false;
    }
    open(ctx, stream, headers);
    takesData(stream, Unpooled.EMPTY_BUFFER, isLast);
    return true;
  }

  private void open(ChannelHandlerContext ctx, Http2Stream stream, Http2Headers headers) {
    long bytes = 0;
    for (Map.Entry<CharSequence, CharSequence> header : headers) {
      bytes += header.getKey().length() + header.getValue().length() + HEADER_OVERHEAD_BYTES;
    }
    boolean isTooLong = bytes > HttpConnection.HEADER_BYTES_MAX;
    MemoryBudget.Reservation memory = limits.memory().headers().open();
    if (!isTooLong
        && bytes > EncodedRequest.UNCOUNTED_BYTES
        && !memory.tryExtend(HEADER_COPIES * bytes)) {
      memory.close();
      guard.cancel(ctx, stream, Reason.TOO_MANY_LARGE_REQUESTS);
      return;
    }
    HttpRequest request =
        isTooLong ? invalid(new TooLongFrameException()) : request(stream, headers);
    HttpStream channel =
        new HttpStream(
            ctx, http2, stream, request.method().equals(HttpMethod.HEAD), service.waitingRequests);
    channel.closeFuture().addListener(closed -> memory.close());
    stream.setProperty(key, channel);
    var _ = ctx.channel().eventLoop().register(channel);
    service.handlers.accept(channel.pipeline());
    channel.pipeline().fireChannelRead(request).fireChannelReadComplete();
  }

  private static HttpRequest request(Http2Stream stream, Http2Headers headers) {
    try {
      HttpRequest request = HttpConversionUtil.toHttpRequest(stream.id(), headers, true);
      request.headers().remove(HttpHeaderNames.UPGRADE); // WebSockets need HTTP/1.1.
      return request;
    } catch (Http2Exception | RuntimeException malformed) {
      return invalid(malformed);
    }
  }

  private static HttpRequest invalid(Exception cause) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
    request.setDecoderResult(DecoderResult.failure(cause));
    return request;
  }

  /**
   * Passes data to its plain HTTP request, which returns it to flow control once it is read. Returns false if it belongs to a
   * gRPC call.
   */
  boolean takesData(Http2Stream stream, ByteBuf data, boolean isLast) {
    HttpStream channel = stream.getProperty(key);
    if (channel != null && !channel.receive(data, isLast)) {
      limits
          .memory()
          .rejections()
          .add(
              Reason.TOO_MANY_LARGE_REQUESTS,
              () -> "ended a request of " + channel.parent().remoteAddress());
      channel.abort();
    }
    return channel != null;
  }

  boolean has(Http2Stream stream) {
    return stream.getProperty(key) != null;
  }

  void onClosed(Http2Stream stream) {
    HttpStream channel = stream.getProperty(key);
    if (channel != null) {
      // Close the channel in a new task, which runs after the task that reports the last write.
      channel.eventLoop().execute(channel::abort);
    }
  }
}
