package io.balsa.kv.http;

import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.ClientId;
import io.balsa.raft.transport.netty.tls.PeerCertificate;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ServerChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request and its response, which is sent at once ({@link #respond}) or as a stream ({@link #beginStream},
 * {@link #write}, {@link #endStream}). Any thread may read the request; one thread at a time may write the response.
 * Writes to a disconnected client are ignored.
 */
public final class HttpExchange {
  private static final int HEADER_OBJECT_BYTES = 64;

  private final Channel channel;
  private final HttpRequest head;
  private final String path;
  private final Map<String, List<String>> parameters;
  private final byte[] body;
  private @Nullable CallStatus bodyRefusal;
  private final CompletableFuture<Void> clientDisconnected = new CompletableFuture<>();

  private final HttpHeaders extraHeaders = new DefaultHttpHeaders();

  /** The origin whose pages may read the response; set before other threads receive the exchange. */
  private @Nullable String allowedOrigin;

  /** Receives a streamed request body; null to discard it. Accessed only by the event loop. */
  private @Nullable BodyReader bodyReader;

  /** Receives a stream of requests while the body is open. Called on the event loop. */
  interface BodyReader {
    /**
     * Accepts complete JSON objects, or the rest of the body. The connection delivers nothing more until the returned
     * future completes, which it must also do if the response has ended.
     */
    CompletableFuture<Void> onPart(byte[] json, boolean isLast);

    /** Reports that an object exceeds the limit. No part follows. */
    void onTooLarge(int bytesMax);
  }

  /** Throws an {@link IllegalArgumentException} if the request target is invalid. */
  HttpExchange(Channel channel, HttpRequest head, byte[] body) {
    this.channel = channel;
    this.head = head;
    this.path = RequestTarget.path(head.uri());
    this.parameters = RequestTarget.parameters(head.uri());
    this.body = body;
  }

  public HttpMethod method() {
    return head.method();
  }

  /** Returns the approximate memory of the request. Its target and headers are also kept in decoded form. */
  long heapBytes() {
    long text = head.uri().length();
    for (Map.Entry<String, String> header : head.headers()) {
      text += header.getKey().length() + header.getValue().length() + HEADER_OBJECT_BYTES;
    }
    return body.length + 2 * text;
  }

  boolean isGetOrHead() {
    return HttpMethod.GET.equals(method()) || HttpMethod.HEAD.equals(method());
  }

  /** Returns the path and query as the client has sent them. */
  String target() {
    return head.uri();
  }

  /** Returns the decoded path without the query. */
  public String path() {
    return path;
  }

  public Map<String, List<String>> parameters() {
    return parameters;
  }

  public HttpHeaders headers() {
    return head.headers();
  }

  /** Whether the client runs on the same host and connected to a loopback address or a Unix socket. */
  public boolean isFromLoopback() {
    SocketAddress client = channel.remoteAddress();
    return client instanceof InetSocketAddress tcp
        ? tcp.getAddress().isLoopbackAddress()
        : client instanceof DomainSocketAddress || client instanceof UnixDomainSocketAddress;
  }

  /** Returns the body, which the caller must not change. Empty if the body is a stream of requests. */
  public byte[] body() {
    return body;
  }

  /** Sets the reader of a stream of requests. The body is discarded unless the handler does so before it returns. */
  void setBodyReader(@Nullable BodyReader reader) {
    bodyReader = reader;
  }

  @Nullable BodyReader bodyReader() {
    return bodyReader;
  }

  /** Whether the client has presented a certificate. Browsers do so for every page that sends a request. */
  public boolean hasClientCertificate() {
    return PeerCertificate.of(connection()).isPresent();
  }

  /** Returns the channel of the socket. With HTTP/2, each request has a child channel of its own. */
  private Channel connection() {
    Channel parent = channel.parent();
    return parent == null || parent instanceof ServerChannel ? channel : parent;
  }

  ClientId client() {
    return ClientId.ofPeer(ClientCertificate.commonName(connection()), channel.remoteAddress());
  }

  boolean isEncrypted() {
    return connection().pipeline().get(SslHandler.class) != null;
  }

  ClientSession session() {
    return ClientSession.of(channel);
  }

  void refuseBody(CallStatus reason) {
    bodyRefusal = reason;
  }

  /** Returns the reason why the body was discarded; null if it wasn't. */
  @Nullable CallStatus bodyRefusal() {
    return bodyRefusal;
  }

  /** Completes on the event loop if the connection or its input closes before the response is complete. */
  public CompletableFuture<Void> clientDisconnected() {
    return clientDisconnected;
  }

  public ByteBufAllocator alloc() {
    return channel.alloc();
  }

  /** Allows pages of this origin to read the response. Call it before responding. */
  void allowOrigin(String origin) {
    allowedOrigin = origin;
  }

  /** Adds a header to the response. Call it before responding. */
  public void setHeader(CharSequence name, String value) {
    extraHeaders.set(name, value);
  }

  private void addHeaders(HttpHeaders headers) {
    headers.add(extraHeaders);
    if (!head.protocolVersion().isKeepAliveDefault() && HttpUtil.isKeepAlive(head)) {
      // Confirm the keep-alive. Otherwise, an HTTP/1.0 client waits for the connection to close.
      headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
    }
    String origin = allowedOrigin;
    if (origin != null) {
      headers
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, "POST, GET, OPTIONS, PUT, DELETE")
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origin)
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, "accept, content-type, authorization");
    }
  }

  public void respond(HttpReply reply) {
    respond(reply, () -> {});
  }

  /** Sends a complete response. Calls {@code onEnd} when the response has been sent or the client has disconnected. */
  void respond(HttpReply reply, Runnable onEnd) {
    DefaultFullHttpResponse response =
        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, reply.status(), reply.body());
    response.headers().set(HttpHeaderNames.CONTENT_TYPE, reply.contentType());
    response.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, reply.body().readableBytes());
    addHeaders(response.headers());
    if (HttpResponseStatus.METHOD_NOT_ALLOWED.equals(reply.status())) {
      response.headers().set(HttpHeaderNames.ALLOW, "GET, HEAD");
    }
    afterWrite(channel.writeAndFlush(response), onEnd);
  }

  /** Asks the client to send the same request, with its method and body, to another target on this server. */
  void redirect(String target) {
    DefaultFullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.TEMPORARY_REDIRECT, Unpooled.EMPTY_BUFFER);
    response
        .headers()
        .set(HttpHeaderNames.LOCATION, target)
        .setInt(HttpHeaderNames.CONTENT_LENGTH, 0);
    addHeaders(response.headers());
    var _ = channel.writeAndFlush(response, channel.voidPromise());
  }

  /** Begins a chunked response. In HTTP/1.0, which has no chunks, closing the connection ends the response. */
  public void beginStream(HttpResponseStatus status, String contentType) {
    DefaultHttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, status);
    response.headers().set(HttpHeaderNames.CONTENT_TYPE, contentType);
    addHeaders(response.headers());
    HttpUtil.setTransferEncodingChunked(
        response, head.protocolVersion().equals(HttpVersion.HTTP_1_1));
    var _ = channel.writeAndFlush(response, channel.voidPromise());
  }

  /**
   * Sends a chunk. The future completes when the socket has accepted the chunk, and fails if the client has
   * disconnected. Wait for the future before the next write, so that a slow client doesn't fill the memory.
   */
  public CompletableFuture<Void> write(ByteBuf chunk) {
    return completionOf(channel.writeAndFlush(new DefaultHttpContent(chunk)));
  }

  static CompletableFuture<Void> completionOf(ChannelFuture write) {
    CompletableFuture<Void> accepted = new CompletableFuture<>();
    afterWrite(
        write,
        () -> {
          if (write.isSuccess()) {
            accepted.complete(null);
          } else {
            accepted.completeExceptionally(write.cause());
          }
        });
    return accepted;
  }

  /** A call can end after its port was closed. Its write then fails at once, and no event loop is left to run a listener. */
  static void afterWrite(ChannelFuture write, Runnable action) {
    if (write.isDone() && write.channel().eventLoop().isShutdown()) {
      action.run();
    } else {
      write.addListener(written -> action.run());
    }
  }

  public void endStream() {
    var _ = channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT, channel.voidPromise());
  }

  /** Whether the client asks to turn the connection into a WebSocket. */
  boolean isWebSocketRequest() {
    return HttpMethod.GET.equals(head.method())
        && head.headers().containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
        && head.headers().containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true);
  }

  /**
   * Turns the connection into a WebSocket instead of responding.
   *
   * @param messages receives the client's messages
   */
  void openWebSocket(int messageBytesMax, ChannelHandler messages) {
    channel
        .eventLoop()
        .execute(() -> {
          if (channel.isActive()) {
            becomeWebSocket(messageBytesMax, messages);
          }
        });
  }

  private void becomeWebSocket(int messageBytesMax, ChannelHandler messages) {
    WebSocketServerProtocolConfig config =
        WebSocketServerProtocolConfig.newBuilder()
            .websocketPath(head.uri())
            .subprotocols(GatewayMetadata.BEARER_PROTOCOL)
            .maxFramePayloadLength(messageBytesMax)
            .build();
    ChannelPipeline pipeline = channel.pipeline();
    pipeline.remove(IncompleteHeaders.class);
    pipeline.remove(HttpServerKeepAliveHandler.class);
    pipeline.remove(HttpConnection.class);
    pipeline.addLast(
        new PingLimiter(),
        new WebSocketServerProtocolHandler(config),
        new WebSocketFrameAggregator(messageBytesMax),
        messages);
    pipeline
        .context(HttpServerCodec.class)
        .fireChannelRead(
            new DefaultFullHttpRequest(
                head.protocolVersion(),
                head.method(),
                head.uri(),
                Unpooled.EMPTY_BUFFER,
                head.headers(),
                EmptyHttpHeaders.INSTANCE));
    channel.config().setAutoRead(true); // HttpConnection stops reading if the client sends early.
  }

  void onDisconnect() {
    clientDisconnected.complete(null);
  }

  /** Runs a task on the connection's event loop after a delay. */
  Future<?> schedule(long nanos, Runnable task) {
    return channel.eventLoop().schedule(task, nanos, TimeUnit.NANOSECONDS);
  }
}
