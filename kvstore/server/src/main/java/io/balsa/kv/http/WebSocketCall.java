package io.balsa.kv.http;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.balsa.kv.rpc.MemoryBudget;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler.HandshakeComplete;
import io.netty.handler.timeout.IdleStateEvent;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC call over a WebSocket. Each message of the client contains JSON requests, and each message to the client
 * contains one response. Unlike over plain HTTP/1.1, the client can send further requests while it receives responses.
 */
final class WebSocketCall extends SimpleChannelInboundHandler<WebSocketFrame> {
  /*
   * The connection's event loop only passes messages to the gateway's threads, which parse and write JSON. The tasks of
   * a call run one after another. The connection reads the next message when the service can accept it.
   */

  private static final Logger LOG = LoggerFactory.getLogger(WebSocketCall.class);

  /** The maximum size of a client's message. Such a message is so small that it needs no memory reservation. */
  static final int MESSAGE_BYTES_MAX = (int) MemoryBudget.SMALL_BYTES;

  private final GatewayMethod method;
  private final Metadata metadata;
  private final Executor worker;
  private final ClientCall<Message, Message> call;
  private final MemoryBudget.Reservation memory;

  /** Whether the service expects no further requests. Confined to the worker. */
  private boolean allSent;

  /** The error for an invalid request, which ends the call. Confined to the worker. */
  private @Nullable Status invalidRequest;

  /** @param memory the memory for the responses; closed when the client has received them */
  WebSocketCall(
      GatewayMethod method,
      Metadata metadata,
      Channel channel,
      Executor threads,
      MemoryBudget.Reservation memory) {
    this.method = method;
    this.metadata = metadata;
    this.worker = inOrder(threads);
    this.memory = memory;
    this.call = channel.newCall(method.descriptor(), CallOptions.DEFAULT.withExecutor(worker));
  }

  /** Returns an executor that runs tasks on the threads, but one after another and in order. */
  private static Executor inOrder(Executor threads) {
    SynchronizationContext tasks =
        new SynchronizationContext(
            (thread, failure) -> LOG.error("a WebSocket's call failed unexpectedly", failure));
    return task -> {
      tasks.executeLater(task);
      threads.execute(tasks::drain);
    };
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    if (event instanceof HandshakeComplete) {
      run(ctx, () -> start(ctx));
    } else if (event instanceof IdleStateEvent && HttpConnection.hasUnsentOutput(ctx)) {
      var unused = ctx.close();
    } else {
      super.userEventTriggered(ctx, event);
    }
  }

  private void run(ChannelHandlerContext ctx, Runnable task) {
    try {
      worker.execute(task);
    } catch (RejectedExecutionException stopping) {
      var unused = ctx.close();
    }
  }

  private void start(ChannelHandlerContext ctx) {
    GatewayContext.attach(metadata, memory);
    call.start(new Responses(ctx), metadata);
    call.request(method.hasSingleResponse() ? 2 : 1);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, WebSocketFrame message) {
    byte[] json = ByteBufUtil.getBytes(message.content());
    ctx.channel().config().setAutoRead(false);
    run(ctx, () -> send(ctx, json));
  }

  private void send(ChannelHandlerContext ctx, byte[] json) {
    JsonBody requests = new JsonBody(json, method.prototype());
    try {
      for (Optional<Message> next = requests.next();
          next.isPresent() && !allSent;
          next = requests.next()) {
        call.sendMessage(next.get());
        if (method.hasSingleRequest()) {
          allSent = true;
          call.halfClose();
        }
      }
    } catch (InvalidProtocolBufferException e) {
      allSent = true;
      invalidRequest = Status.INVALID_ARGUMENT.withDescription(e.getMessage());
      call.cancel("invalid request", e);
    }
    if (call.isReady() || allSent) {
      ctx.channel().config().setAutoRead(true);
    }
  }

  /** Sends the error, if there is one, and closes the connection. */
  private void end(ChannelHandlerContext ctx, Status status) {
    allSent = true;
    if (!status.isOk()) {
      var unused = ctx.write(text(JsonResponses.failureOfStream(status, ctx.alloc())));
    }
    // Until then, the last response may still be in memory.
    ctx.writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE))
        .addListener(written -> memory.close())
        .addListener(ChannelFutureListener.CLOSE);
  }

  /** Returns a message without the line break that separates the responses of a stream over plain HTTP/1.1. */
  private static TextWebSocketFrame text(ByteBuf line) {
    return new TextWebSocketFrame(line.writerIndex(line.writerIndex() - 1));
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    memory.close();
    run(ctx, () -> call.cancel("client disconnected", null));
    super.channelInactive(ctx);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    var unused = ctx.close();
  }

  /** Runs on the worker. */
  private final class Responses extends ClientCall.Listener<Message> {
    private final ChannelHandlerContext ctx;

    Responses(ChannelHandlerContext ctx) {
      this.ctx = ctx;
    }

    @Override
    public void onReady() {
      ctx.channel().config().setAutoRead(true);
    }

    @Override
    public void onMessage(Message response) {
      TextWebSocketFrame message =
          method.hasSingleResponse()
              ? new TextWebSocketFrame(JsonResponses.single(response, ctx.alloc()))
              : text(JsonResponses.ofStream(response, ctx.alloc()));
      int bytes = message.content().readableBytes();
      ChannelFuture accepted = ctx.writeAndFlush(message);
      HttpConnection.limitDuration(ctx, accepted, bytes);
      accepted.addListener(
          written -> {
            if (written.isSuccess()) {
              call.request(1);
            }
          });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end(ctx, invalidRequest == null ? status : invalidRequest);
    }
  }
}
