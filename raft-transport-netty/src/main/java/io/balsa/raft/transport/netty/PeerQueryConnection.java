package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.balsa.raft.transport.netty.tls.TlsFailures;
import io.balsa.raft.transport.netty.wire.Frame;
import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.WireFormatException;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A TCP connection for a single query. Each query has its own dialer, which is closed when the query ends. */
final class PeerQueryConnection extends ChannelInboundHandlerAdapter {
  private final Bytes question;
  private final CompletableFuture<Bytes> answer;

  private PeerQueryConnection(
      Bytes question, CompletableFuture<Bytes> answer, FrameDecoder frames) {
    this.question = question;
    this.answer = answer;
    frames.limitBodiesTo(UnknownPeerHandler.ANSWER_BYTES_MAX);
  }

  /** Sends one query over a new connection, and returns the answer; see {@link NettyTransport#query}. */
  static CompletableFuture<Bytes> ask(
      Address host, Bytes question, Duration timeout, Optional<TlsContexts> tls) {
    CompletableFuture<Bytes> answer = new CompletableFuture<>();
    NettyDialer dialer = new NettyDialer(0, tls, Plaintext.ANYWHERE);
    String late = "no answer within " + timeout.toMillis() + " ms";
    dialer.after(timeout.toMillis(), () -> answer.completeExceptionally(new IOException(late)));
    dialer.connect(
        host,
        frames -> new PeerQueryConnection(question, answer, frames),
        answer,
        answer::completeExceptionally);
    return answer.whenComplete((done, failure) -> dialer.close());
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    context
        .writeAndFlush(
            FrameLayout.frame(context.alloc(), FrameType.QUESTION, Handshake.question(question)))
        .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message)
      throws WireFormatException {
    answer.complete(Handshake.readQueryAnswer((Frame) message));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
      fail(TlsFailures.describe(handshake.cause()), handshake.cause());
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    Throwable cause = TlsFailures.unwrap(failure);
    fail(ConnectionFailure.describe(cause), cause);
  }

  private void fail(String reason, Throwable cause) {
    answer.completeExceptionally(new IOException(reason, cause));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    answer.completeExceptionally(
        new IOException("the connection was closed before the answer arrived"));
  }
}
