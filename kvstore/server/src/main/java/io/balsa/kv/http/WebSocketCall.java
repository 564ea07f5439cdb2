package io.balsa.kv.http;

import io.balsa.kv.api.KvError;
import io.balsa.kv.call.EncodedRequest;
import io.balsa.kv.http.json.JsonResponses;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler.HandshakeComplete;
import io.netty.handler.timeout.IdleStateEvent;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A call over a WebSocket. Each message of the client contains JSON requests, and each message to the client
 * contains one response.
 */
final class WebSocketCall extends JsonCall {
  /** The maximum size of a client's message. */
  private static final int MESSAGE_BYTES_MAX = (int) MemoryBudget.SMALL_BYTES;

  /**
   * The number of received messages that wait to be processed. One socket read can yield thousands, so the next read waits for
   * all of them.
   */
  private final AtomicInteger queuedMessages = new AtomicInteger();

  /** The memory that is charged for each message's objects, in addition to its text. */
  private static final int MESSAGE_OVERHEAD_BYTES = 64;

  /** The size of the messages that have arrived since the handler last caught up with the input. */
  private final AtomicLong unconsumedBytes = new AtomicLong();

  private final MemoryBudget.Reservation userMemory;
  private final MemoryBudget.Reservation anonymousMemory;

  /** The Netty context of the WebSocket. Set before the call's first task is submitted. */
  private @Nullable ChannelHandlerContext context;

  private WebSocketCall(JsonGateway gateway, JsonGateway.Route route, HttpExchange exchange) {
    super(gateway, route, exchange, GatewayMetadata.ofWebSocket(exchange.headers()));
    this.userMemory = gateway.dispatcher().memory().requests().open();
    this.anonymousMemory = exchange.session().headers().open();
  }

  static void open(JsonGateway gateway, JsonGateway.Route route, HttpExchange exchange) {
    WebSocketCall call = new WebSocketCall(gateway, route, exchange);
    exchange.openWebSocket(MESSAGE_BYTES_MAX, call.new Frames());
  }

  private ChannelHandlerContext socket() {
    return Objects.requireNonNull(context);
  }

  @Override
  void onInputConsumed() {
    if (queuedMessages.get() == 0) {
      if (unconsumedBytes.getAndSet(0) > EncodedRequest.UNCOUNTED_BYTES) {
        userMemory.set(0);
        anonymousMemory.set(0);
      }
      socket().channel().config().setAutoRead(true);
    }
  }

  @Override
  CompletableFuture<Void> write(ByteBuf line) {
    return writeMessage(withoutLineBreak(line));
  }

  private CompletableFuture<Void> writeMessage(ByteBuf json) {
    int bytes = json.readableBytes();
    ChannelFuture accepted = socket().writeAndFlush(new TextWebSocketFrame(json));
    HttpConnection.limitDuration(socket(), accepted, bytes);
    return HttpExchange.completionOf(accepted);
  }

  /** Sends the response and closes the WebSocket. The call is released when the connection has closed. */
  @Override
  void respond(ByteBuf json) {
    var _ = writeMessage(json);
    finish(CallStatus.OK);
  }

  @Override
  void finish(CallStatus status) {
    if (!status.isOk()) {
      var _ = write(JsonResponses.failureOfStream(status, alloc));
    }
    var sent = socket().writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE));
    HttpExchange.afterWrite(
        sent,
        () -> {
          var _ = sent.channel().close();
        });
  }

  @Override
  void end() {
    super.end();
    userMemory.close();
    anonymousMemory.close();
  }

  private boolean tryReserve(int messageBytes) {
    long bytes = unconsumedBytes.addAndGet((long) MESSAGE_OVERHEAD_BYTES + messageBytes);
    return bytes <= EncodedRequest.UNCOUNTED_BYTES
        || (isAnonymous() ? anonymousMemory : userMemory).tryExtend(bytes);
  }

  private static ByteBuf withoutLineBreak(ByteBuf line) {
    return line.writerIndex(line.writerIndex() - 1);
  }

  /** Passes the connection's events from its event loop to the call's tasks. */
  private final class Frames extends SimpleChannelInboundHandler<WebSocketFrame> {
    private boolean isRefused;

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      context = ctx;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
      if (event instanceof HandshakeComplete) {
        run(WebSocketCall.this::start);
      } else if (event instanceof IdleStateEvent && HttpConnection.hasUnsentOutput(ctx)) {
        var _ = ctx.close();
      } else {
        super.userEventTriggered(ctx, event);
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, WebSocketFrame message) {
      if (!isRefused && !tryReserve(message.content().readableBytes())) {
        isRefused = true;
        ClientSession.of(ctx.channel()).onInputRefused(ctx.channel());
        close(CallStatus.of(KvError.TOO_MANY_REQUESTS));
      }
      if (isRefused) {
        return;
      }
      byte[] json = ByteBufUtil.getBytes(message.content());
      queuedMessages.incrementAndGet();
      ctx.channel().config().setAutoRead(false);
      run(() -> {
        queuedMessages.decrementAndGet();
        receive(json);
      });
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
      run(WebSocketCall.this::end);
      super.channelInactive(ctx);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      var _ = ctx.close();
    }
  }
}
