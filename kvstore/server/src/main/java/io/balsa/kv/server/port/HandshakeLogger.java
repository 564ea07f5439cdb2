package io.balsa.kv.server.port;

import io.balsa.kv.model.LogLimiter;
import io.balsa.raft.transport.netty.tls.TlsFailures;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.channels.ClosedChannelException;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why TLS handshakes with clients fail. Limits the number of lines, because a misconfigured client retries
 * endlessly. Add this handler after the TLS handler. It removes itself when it receives decrypted data. Thread-safe.
 */
@Sharable
public final class HandshakeLogger extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(HandshakeLogger.class);

  private final LogLimiter limiter = new LogLimiter();

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    super.userEventTriggered(ctx, event);
    if (event instanceof SslHandshakeCompletionEvent handshake
        && !handshake.isSuccess()
        && !(handshake.cause() instanceof ClosedChannelException)) { // for example, by a port scan
      OptionalLong omitted = limiter.admit(System.nanoTime());
      if (omitted.isPresent()) {
        log.warn(
            "rejected a TLS connection from {}: {}{}",
            ctx.channel().remoteAddress(),
            TlsFailures.describe(handshake.cause()),
            LogLimiter.suffix(omitted.getAsLong()));
      }
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ctx.pipeline().remove(this);
    ctx.fireChannelRead(message);
  }

  /** Logs only at debug level: {@link #userEventTriggered} reports the failed handshake, and the TLS handler closes the connection. */
  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    log.debug("a TLS handshake with {} failed", ctx.channel().remoteAddress(), cause);
  }
}
