package io.balsa.kv.server.port;

import io.balsa.kv.rpc.wire.DeferredMessages;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the placeholders of {@link DeferredMessages} between gRPC and its HTTP/2 handler. Runs on the connection's event
 * loop.
 *
 * <p>gRPC's write doesn't reveal its stream. The writer therefore passes on the message's header, observes to which stream
 * the flow controller adds it, and then appends the body to this stream.
 */
final class DeferredMessageWriter extends ChannelOutboundHandlerAdapter {
  private final Http2ConnectionHandler http2;
  private final DeferredMessages messages = new DeferredMessages();
  private boolean isObserving;
  private @Nullable Http2Stream observed;

  /** The caller must add the writer to the end of the handler's pipeline. */
  DeferredMessageWriter(Http2ConnectionHandler http2) {
    this.http2 = http2;
    http2
        .connection()
        .remote()
        .flowController(
            new ForwardingFlowController(http2.connection().remote().flowController()) {
              @Override
              public void addFlowControlled(Http2Stream stream, FlowControlled payload) {
                if (isObserving) {
                  observed = stream;
                }
                super.addFlowControlled(stream, payload);
              }
            });
  }

  DeferredMessages messages() {
    return messages;
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (!(message instanceof ByteBufHolder frame)
        || !DeferredMessages.isPlaceholder(frame.content())) {
      var unused = ctx.write(message, promise);
      return;
    }
    ByteBuf body = messages.resolve(frame.content());
    if (body == null) {
      frame.release();
      promise.setFailure(new CancellationException("the call has ended"));
      return;
    }
    Http2Stream stream = writeHeader(ctx, frame, promise);
    if (stream == null) {
      body.release(); // The stream is closed.
    } else {
      ChannelHandlerContext own = http2.encoder().flowController().channelHandlerContext();
      var unused = http2.encoder().writeData(own, stream.id(), body, 0, false, own.newPromise());
    }
  }

  private @Nullable Http2Stream writeHeader(
      ChannelHandlerContext ctx, ByteBufHolder header, ChannelPromise promise) {
    isObserving = true;
    try {
      var unused = ctx.write(header, promise);
      return observed;
    } finally {
      isObserving = false;
      observed = null;
    }
  }
}
