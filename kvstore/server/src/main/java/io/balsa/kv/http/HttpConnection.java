package io.balsa.kv.http;

import io.balsa.kv.call.EncodedRequest;
import io.balsa.kv.http.json.JsonFramer;
import io.balsa.kv.model.UserText;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An HTTP/1.1 connection or HTTP/2 stream, which processes one request at a time. Runs on its event loop. */
public final class HttpConnection extends ChannelDuplexHandler {
  /** The maximum size of a request's first line, and of its headers, as in etcd. */
  public static final int HEADER_BYTES_MAX = 1 << 20;

  /*
   * The connection keeps reading while a request is being processed. Otherwise, it wouldn't notice that the client of
   * an endless stream has disconnected. If the client sends more input in the meantime, the connection queues this
   * input and stops reading, so that the queue stays small. From then on, a disconnected client is noticed only when a
   * write fails.
   *
   * If the body is a stream of requests, the handler starts with the head. The limits of a body (size, memory and time)
   * then apply to each request in the stream, and input is queued until the handler has consumed the previous part.
   */
  private static final Logger log = LoggerFactory.getLogger(HttpConnection.class);
  private static final int IDLE_SECONDS_MAX = 60;

  /** The maximum time between two complete requests, so that a client can't occupy a connection by sending slowly. */
  private static final int REQUEST_SECONDS_MAX = 120;

  /** A client may take {@link #REQUEST_SECONDS_MAX} seconds to read a response, plus one second per 64 KiB. */
  private static final int RESPONSE_BYTES_PER_SECOND_MIN = 64 << 10;

  /** A request is in memory four times: in Netty's buffer, as complete body, as parsed message, and as command. */
  private static final int BODY_COPIES = 4;

  private final HttpHandler handler;
  private final int bodyBytesMax;

  private final Consumer<Object> onDecoded;
  private final MemoryBudget.Reservation memory;
  private final Deque<HttpObject> queued = new ArrayDeque<>();

  /** The request that is being received. */
  private @Nullable HttpRequest head;

  private ByteBuf body = Unpooled.EMPTY_BUFFER;
  private boolean isTooLarge;

  /** The error for a body that is too large only because the client isn't authenticated; otherwise null. */
  private @Nullable CallStatus refusal;

  /** Set while a body is being received that is a stream of requests. */
  private @Nullable JsonFramer framer;

  /** Whether the handler has yet to consume the latest part of a streamed request body. Further input is queued meanwhile. */
  private boolean awaitsReader;

  /** The request that is being processed. While this field is set, further requests are queued. */
  private @Nullable HttpExchange current;

  /** Whether the connection closes after the current response. */
  private boolean isClosing;

  /** Whether the body of the current request waits for memory. Further input is queued. */
  private boolean awaitsMemory;

  private @Nullable ScheduledFuture<?> requestTimeout;

  private HttpConnection(
      HttpHandler handler, int bodyBytesMax, MemoryBudget requests, Consumer<Object> onDecoded) {

    this.onDecoded = onDecoded;
    this.memory = requests.open(this);
    this.handler = handler;
    this.bodyBytesMax = bodyBytesMax;
  }

  /**
   * Like {@link #addTo}, for the channel of an HTTP/2 stream, whose input is already decoded.
   */
  public static void addToStream(
      ChannelPipeline pipeline, HttpHandler handler, int bodyBytesMax, MemoryBudget requests) {

    pipeline.addLast(
        new IdleStateHandler(true, 0, 0, IDLE_SECONDS_MAX, TimeUnit.SECONDS),
        new HttpConnection(handler, bodyBytesMax, requests, part -> {}));
  }

  /** Adds the HTTP/1.1 handlers to a connection. {@code requests} limits the memory of all large requests. */
  public static void addTo(
      ChannelPipeline pipeline, HttpHandler handler, int bodyBytesMax, MemoryBudget requests) {
    IncompleteHeaders incomplete =
        IncompleteHeaders.ofHttp1(ClientSession.of(pipeline.channel()).headers());
    pipeline
        .addLast(incomplete)
        .addLast(new IdleStateHandler(true, 0, 0, IDLE_SECONDS_MAX, TimeUnit.SECONDS))
        .addLast(new BinaryInputCheck())
        .addLast(new HttpServerCodec(decoderConfig(incomplete)))
        .addLast(new HttpServerKeepAliveHandler())
        .addLast(new HttpConnection(handler, bodyBytesMax, requests, incomplete::onPart));
  }

  /**
   * Configures the HTTP decoder. It accepts lines without a carriage return, which hand-written probes send. The lines that frame
   * chunks still need one.
   */
  private static HttpDecoderConfig decoderConfig(IncompleteHeaders incomplete) {
    return new HttpDecoderConfig()
        .setHeadersFactory(counting(DefaultHttpHeadersFactory.headersFactory(), incomplete))
        .setTrailersFactory(counting(DefaultHttpHeadersFactory.trailersFactory(), incomplete))
        .setMaxInitialLineLength(HEADER_BYTES_MAX)
        .setMaxHeaderSize(HEADER_BYTES_MAX)
        .setAllowDuplicateContentLengths(true) // Only equal ones.
        .setStrictLineParsing(false);
  }

  private static DefaultHttpHeadersFactory counting(
      DefaultHttpHeadersFactory headers, IncompleteHeaders incomplete) {
    return headers.withNameValidator(name -> {
      incomplete.onHeader();
      headers.getNameValidator().validateName(name);
    });
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    startRequestTimeout(ctx);
  }

  /** Called when the connection closes, and when it becomes a WebSocket. */
  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    stopRequestTimeout();
    memory.close();
    // Requests that a client has sent after the request for a WebSocket are ignored.
    queued.forEach(ReferenceCountUtil::release);
    queued.clear();
  }

  private void startRequestTimeout(ChannelHandlerContext ctx) {
    stopRequestTimeout();
    Runnable close =
        () -> {
          if (!awaitsMemory) {
            var _ = ctx.close();
          }
        };
    requestTimeout = ctx.executor().schedule(close, REQUEST_SECONDS_MAX, TimeUnit.SECONDS);
  }

  private void stopRequestTimeout() {
    if (requestTimeout != null) {
      requestTimeout.cancel(false);
      requestTimeout = null;
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    onDecoded.accept(message);
    if (!(message instanceof HttpObject part) || isClosing) {
      ReferenceCountUtil.release(message);
    } else if (isPaused() || !queued.isEmpty()) {
      queued.add(part);
      ctx.channel().config().setAutoRead(false);
    } else {
      receive(ctx, part);
    }
  }

  private boolean isPaused() {
    return awaitsMemory || awaitsReader || (current != null && framer == null);
  }

  private void receive(ChannelHandlerContext ctx, HttpObject part) {
    try {
      if (!part.decoderResult().isSuccess()) {
        boolean isTooLong = part.decoderResult().cause() instanceof TooLongFrameException;
        reject(
            ctx,
            isTooLong
                ? HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE
                : HttpResponseStatus.BAD_REQUEST);
        return;
      }
      if (part instanceof HttpRequest request) {
        begin(ctx, request);
      }
      if (part instanceof HttpContent content && !isClosing) {
        if (reserveBody(ctx, content)) {
          receiveBody(ctx, content);
        } else {
          queued.addFirst(content.retain());
          ctx.channel().config().setAutoRead(false);
        }
      }
    } finally {
      ReferenceCountUtil.release(part);
    }
  }

  private static boolean asksForPage(HttpRequest request) {
    return (request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD))
        && !request.headers().contains(HttpHeaderNames.UPGRADE);
  }

  private void begin(ChannelHandlerContext ctx, HttpRequest request) {
    if (ClientSession.of(ctx.channel()).isSpare() && !asksForPage(request)) {
      // A connection beyond the limit serves only pages. Close it instead of sending an error:
      // clients fail over after a closed connection, but not after every status.
      isClosing = true;
      var _ = ctx.close();
      return;
    }
    try {
      RequestTarget.toOriginForm(request);
      framer = JsonGateway.hasRequestStream(request) ? new JsonFramer() : null;
    } catch (IllegalArgumentException invalidTarget) {
      reject(ctx, HttpResponseStatus.BAD_REQUEST);
      return;
    }
    head = request;
    refusal = null;
    isTooLarge = framer == null && HttpUtil.getContentLength(request, -1L) > bodyBytesMax;
    if (HttpUtil.is100ContinueExpected(request)) {
      if (isTooLarge) {
        reject(ctx, HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
      } else {
        var _ =
            ctx.writeAndFlush(
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE),
                ctx.voidPromise());
      }
    }
    if (framer != null) {
      handle(ctx, request, new byte[0]);
    }
  }

  /**
   * Reserves memory for a large body. If too little memory is available, returns false, and processes the queued input
   * once the memory has been reserved.
   */
  private boolean reserveBody(ChannelHandlerContext ctx, HttpContent content) {
    long received = body.readableBytes() + content.content().readableBytes();
    if (received <= EncodedRequest.UNCOUNTED_BYTES || received > bodyBytesMax || isTooLarge) {
      return true;
    }
    HttpRequest request = head;
    if (request != null && ClientSession.of(ctx.channel()).isAnonymous()) {
      identify(ctx, request);
      return false;
    }
    long announced = request == null ? -1 : HttpUtil.getContentLength(request, -1L);
    long estimate = received <= MemoryBudget.SMALL_BYTES ? received : bodyBytesMax;
    long needed = BODY_COPIES * Math.min(announced < 0 ? estimate : announced, bodyBytesMax);
    if (memory.tryExtend(needed)) {
      return true;
    }
    awaitsMemory = true;
    var _ = memory.exchange(needed).thenRun(() -> ctx.executor().execute(() -> onMemory(ctx)));
    return false;
  }

  /** Pauses the input until the request's token is verified. If that fails, the body is discarded. */
  private void identify(ChannelHandlerContext ctx, HttpRequest request) {
    awaitsMemory = true;
    String token = GatewayMetadata.token(request.headers());
    var _ =
        ClientSession.of(ctx.channel())
            .identify(token)
            .whenCompleteAsync(
                (identified, failure) -> {
                  if (failure != null) {
                    isTooLarge = true;
                    refusal = CallStatus.of(failure);
                  }
                  onMemory(ctx);
                },
                ctx.executor());
  }

  private void onMemory(ChannelHandlerContext ctx) {
    awaitsMemory = false;
    if (!isClosing) {
      // Restart the timeout, which may have expired: the client couldn't send while its request
      // waited for memory.
      startRequestTimeout(ctx);
    }
    receiveQueued(ctx);
  }

  private void receiveBody(ChannelHandlerContext ctx, HttpContent content) {
    boolean isLast = content instanceof LastHttpContent;
    int previousBytes = body.readableBytes();
    append(ctx, content.content());
    if (framer != null) {
      receiveStream(ctx, framer, previousBytes, isLast);
    } else if (isLast && head != null) {
      handle(ctx, head, takeBody(body.readableBytes()));
    }
    if (isLast) {
      head = null;
      framer = null;
    }
  }

  private void append(ChannelHandlerContext ctx, ByteBuf more) {
    isTooLarge |= body.readableBytes() + more.readableBytes() > bodyBytesMax;
    if (isTooLarge) {
      // Discards the rest of the body. If the connection were closed at once, clients that send the
      // whole body before they read would never see the response.
      releaseBody();
    } else if (more.isReadable()) {
      body = body == Unpooled.EMPTY_BUFFER ? ctx.alloc().buffer(more.readableBytes()) : body;
      body.writeBytes(more);
    }
  }

  /** Removes the first bytes of the body. The rest moves to a new buffer, because the old one may be large. */
  private byte[] takeBody(int bytes) {
    byte[] taken = new byte[bytes];
    body.readBytes(taken);
    ByteBuf rest = body.isReadable() ? body.copy() : Unpooled.EMPTY_BUFFER;
    body.release();
    body = rest;
    return taken;
  }

  /** Passes the complete requests in the body to the handler. */
  private void receiveStream(
      ChannelHandlerContext ctx, JsonFramer objects, int scannedBytes, boolean isLast) {
    HttpExchange.BodyReader reader = current == null ? null : current.bodyReader();
    if (reader == null || isTooLarge) {
      releaseBody();
      memory.set(0);
      if (reader != null && current != null) {
        current.setBodyReader(null);
        reader.onTooLarge(refusal == null ? bodyBytesMax : EncodedRequest.UNCOUNTED_BYTES);
      }
      return;
    }
    int completeBytes = 0;
    for (int i = scannedBytes; i < body.readableBytes(); i++) {
      completeBytes = objects.advance(body.getByte(i)) ? i + 1 : completeBytes;
    }
    if (isLast || completeBytes > 0) {
      stopRequestTimeout();
      awaitsReader = true;
      var _ =
          reader
              .onPart(takeBody(isLast ? body.readableBytes() : completeBytes), isLast)
              .thenRunAsync(() -> onPartConsumed(ctx), ctx.executor());
    } else if (requestTimeout == null && body.isReadable()) {
      startRequestTimeout(ctx);
    }
  }

  private void onPartConsumed(ChannelHandlerContext ctx) {
    awaitsReader = false;
    memory.set(0);
    if (body.isReadable()) {
      startRequestTimeout(ctx); // The next request has begun.
    }
    receiveQueued(ctx);
  }

  private void handle(ChannelHandlerContext ctx, HttpRequest request, byte[] content) {
    HttpExchange exchange = new HttpExchange(ctx.channel(), request, content);
    current = exchange;
    stopRequestTimeout();
    // Keep a half-closed connection open for GET and HEAD. Probes such as netcat close their output
    // before they read the page.
    ctx.channel()
        .config()
        .setOption(
            ChannelOption.ALLOW_HALF_CLOSURE,
            exchange.isGetOrHead() && !exchange.isWebSocketRequest());
    if (refusal != null) {
      exchange.refuseBody(refusal);
    } else if (isTooLarge) {
      exchange.respond(
          HttpReply.text(
              HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE,
              "the body is larger than " + bodyBytesMax + " bytes\n"));
      return;
    }
    try {
      handler.handle(exchange);
    } catch (RuntimeException e) {
      log.error(
          "failed to process an HTTP request to {}; the client receives status 500",
          UserText.line(exchange.path()),
          e);
      exchange.respond(
          HttpReply.text(HttpResponseStatus.INTERNAL_SERVER_ERROR, "internal error\n"));
    }
  }

  /** Responds with an error and closes the connection, because the rest of the input can't be parsed. */
  private void reject(ChannelHandlerContext ctx, HttpResponseStatus status) {
    isClosing = true;
    if (current != null) {
      var _ = ctx.close(); // The response may have begun.
      return;
    }
    DefaultFullHttpResponse response =
        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.EMPTY_BUFFER);
    response
        .headers()
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
        .setInt(HttpHeaderNames.CONTENT_LENGTH, 0);
    ctx.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
  }

  /** Detects the end of a response. A message that isn't an HTTP object is gRPC's request to close the connection. */
  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (!(message instanceof HttpObject)) {
      ReferenceCountUtil.release(message);
      var _ = ctx.close(promise);
      return;
    }
    ChannelPromise written = promise.unvoid();
    written.addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    if (message instanceof FullHttpResponse response) {
      limitDuration(ctx, written, response.content().readableBytes());
    }
    if (message instanceof LastHttpContent) {
      written.addListener(sent -> onResponseSent(ctx));
    }
    var _ = ctx.write(message, written);
  }

  /** Closes the connection if the client reads a large response too slowly, because the response occupies memory. */
  static void limitDuration(ChannelHandlerContext ctx, ChannelFuture written, int bytes) {
    if (bytes <= MemoryBudget.SMALL_BYTES) {
      return;
    }
    long seconds = REQUEST_SECONDS_MAX + bytes / RESPONSE_BYTES_PER_SECOND_MIN;
    Runnable close =
        () -> {
          var _ = ctx.close();
        };
    ScheduledFuture<?> timeout = ctx.executor().schedule(close, seconds, TimeUnit.SECONDS);
    written.addListener(sent -> timeout.cancel(false));
  }

  /** Called by gRPC when the server stops. Closes the connection after the current request has completed. */
  @Override
  public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    if (current == null || isClosing) {
      var _ = ctx.close(promise);
      return;
    }
    isClosing = true;
    ctx.channel().closeFuture().addListener(closed -> promise.trySuccess());
  }

  private void onResponseSent(ChannelHandlerContext ctx) {
    current = null;
    releaseBody(); // The rest of a stream of requests is discarded.
    memory.set(0);
    if (isClosing) {
      var _ = ctx.close();
    } else {
      startRequestTimeout(ctx);
      // Continue in a new task. A direct call would make the stack grow with each pipelined
      // request.
      ctx.executor().execute(() -> receiveQueued(ctx));
    }
  }

  private void receiveQueued(ChannelHandlerContext ctx) {
    while (!isPaused() && !isClosing && !queued.isEmpty()) {
      receive(ctx, queued.remove());
    }
    if (queued.isEmpty()) {
      ctx.channel().config().setAutoRead(true);
    }
  }

  /** Closes idle connections, and connections on which the client doesn't read the response. */
  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    if (event instanceof ChannelInputShutdownEvent) {
      onInputShutdown(ctx);
    } else if (!(event instanceof IdleStateEvent)) {
      super.userEventTriggered(ctx, event);
    } else if ((current == null && !awaitsMemory) || hasUnsentOutput(ctx)) {
      // Close the connection only in these cases: an open response stream may be idle indefinitely
      // while there is nothing to send.
      var _ = ctx.close();
    }
  }

  /**
   * Handles a half-close by the client, which may still wait for its response or may be gone. Long work is cancelled, but a
   * response is still sent.
   */
  private void onInputShutdown(ChannelHandlerContext ctx) {
    isClosing = true;
    if (current == null) {
      var _ = ctx.close();
    } else {
      startRequestTimeout(ctx);
      current.onDisconnect();
    }
  }

  static boolean hasUnsentOutput(ChannelHandlerContext ctx) {
    ChannelOutboundBuffer output = ctx.channel().unsafe().outboundBuffer();
    return output != null && output.totalPendingWriteBytes() > 0;
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    isClosing = true;
    stopRequestTimeout();
    memory.close();
    HttpExchange unfinished = current;
    if (unfinished != null) {
      unfinished.onDisconnect();
    }
    releaseBody();
    queued.forEach(ReferenceCountUtil::release);
    queued.clear();
    super.channelInactive(ctx);
  }

  private void releaseBody() {
    body.release();
    body = Unpooled.EMPTY_BUFFER;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    var _ = ctx.close();
  }
}
