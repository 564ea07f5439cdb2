package io.balsa.kv.server.grpc;

import io.balsa.kv.http.ClientSession;
import io.grpc.Attributes;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.ScheduledFuture;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a connection uses HTTP/2 or HTTP/1.1 by the first bytes that the client sends. An HTTP/2 connection
 * then waits here for the {@link ConnectionGate}. Runs on the connection's event loop.
 */
public final class PrefaceDetector extends ByteToMessageDecoder {
  /*
   * An HTTP/2 client with prior knowledge starts with these 24 bytes (RFC 9113 §3.4). No HTTP/1.1 request starts with
   * them, because the method PRI is reserved. The detector waits for all 24 bytes before it passes the connection to
   * gRPC, because gRPC would wait indefinitely for the rest of an incomplete preface. The handlers in the pipeline:
   *
   *   initially  this ─ gRPC's write buffer                   gRPC adds the buffer and fires "negotiation begins"
   *   gRPC       gRPC's negotiation ─ gRPC's write buffer     the event is fired again, followed by the received bytes
   *   HTTP/1.1   HTTP/1.1 codec ─ HttpConnection              the write buffer is removed; gRPC ignores the connection
   *
   * With TLS, the TLS handler stays in front of these handlers. The protocol that the client negotiated by ALPN
   * isn't relevant here: the decrypted bytes are the same as without TLS.
   */
  private static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final ChannelHandler grpc;
  private final Consumer<ChannelPipeline> http1;
  private final ConnectionGate gate;
  private @Nullable ScheduledFuture<?> timeout;
  private boolean isHttp2;

  /**
   * @param grpc gRPC's plaintext negotiation
   * @param http1 adds the handlers of an HTTP/1.1 connection
   */
  public PrefaceDetector(
      ChannelHandler grpc, Consumer<ChannelPipeline> http1, ConnectionGate gate) {
    this.gate = gate;
    this.grpc = grpc;
    this.http1 = http1;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    closeAfter(ctx, TIMEOUT);
  }

  private void closeAfter(ChannelHandlerContext ctx, Duration delay) {
    cancelTimeout();
    Runnable close =
        () -> {
          var _ = ctx.close();
        };
    timeout = ctx.executor().schedule(close, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext ctx) {
    cancelTimeout();
  }

  private void cancelTimeout() {
    if (timeout != null) {
      timeout.cancel(false);
    }
  }

  /** Delays the event that starts gRPC's negotiation until the detector has recognized a gRPC client. */
  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    Object negotiationBegins = InternalProtocolNegotiationEvent.getDefault();
    if (event != negotiationBegins) {
      super.userEventTriggered(ctx, event);
    }
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    int received = Math.min(in.readableBytes(), PREFACE.length);
    for (int i = 0; i < received; i++) {
      if (in.getByte(in.readerIndex() + i) != PREFACE[i]) {
        switchToHttp1(ctx);
        return;
      }
    }
    if (received < PREFACE.length) {
      return;
    }
    if (!isHttp2) {
      isHttp2 = true;
      gate.add(ctx.channel(), () -> onGateChange(ctx));
      closeAfter(ctx, gate.holdTime(ctx.channel()));
    }
    ClientSession session = ClientSession.of(ctx.channel());
    if (gate.isOpen(ctx.channel())
        || ConnectionGate.isExempt(in.slice().skipBytes(PREFACE.length), session.isSpare())) {
      switchToGrpc(ctx);
    } else {
      session.setHeld(true);
    }
  }

  private void onGateChange(ChannelHandlerContext ctx) {
    boolean isHeld = !ctx.isRemoved();
    if (isHeld && gate.isOpen(ctx.channel()) && ctx.channel().isActive()) {
      switchToGrpc(ctx);
    } else if (!isHeld && !gate.isOpen(ctx.channel())) {
      var _ = ctx.channel().close(); // gRPC sends GOAWAY, and waits for the open calls.
    }
  }

  private void switchToGrpc(ChannelHandlerContext ctx) {
    ClientSession.of(ctx.channel()).setHeld(false);
    ChannelPipeline pipeline = ctx.pipeline();
    pipeline.addAfter(ctx.name(), null, grpc);
    pipeline.addLast(new MessagePieces());
    Attributes attributes = GrpcCall.attributes(ctx.channel());
    ctx.fireUserEventTriggered(
        InternalProtocolNegotiationEvent.withAttributes(
            InternalProtocolNegotiationEvent.getDefault(), attributes));
    pipeline.remove(this); // Forwards the received bytes.
  }

  private void switchToHttp1(ChannelHandlerContext ctx) {
    ChannelPipeline pipeline = ctx.pipeline();
    while (pipeline.last() != this) {
      pipeline.removeLast();
    }
    http1.accept(pipeline);
    pipeline.remove(this);
  }
}
