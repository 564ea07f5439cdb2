package io.balsa.kv.server.port;

import io.balsa.raft.transport.netty.tls.CertificateWatch;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AttributeKey;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * TLS for the connections of a listening socket. Immutable and thread-safe.
 *
 * @param isOptional whether the socket also accepts connections without TLS, because it serves both http and https URLs
 */
public record ListenerTls(TlsContexts contexts, boolean isOptional) {
  private static final AttributeKey<ListenerTls> KEY = AttributeKey.valueOf("balsa.listener-tls");

  void setOn(Channel listener) {
    listener.attr(KEY).set(this);
  }

  /** Returns the handlers that decrypt an accepted connection, in the order of the pipeline; empty without TLS. */
  public static List<ChannelHandler> decryption(Channel connection, HandshakeLogger handshakes) {
    @Nullable ListenerTls tls = connection.parent().attr(KEY).get();
    if (tls == null) {
      return List.of();
    }
    List<ChannelHandler> handlers = new ArrayList<>(List.of(handshakes));
    CertificateWatch.of(tls.contexts, true)
        .ifPresent(watch -> handlers.addFirst(watch.endAtExpiry()));
    SslContext current = tls.contexts.server();
    handlers.addFirst(
        tls.isOptional ? new OptionalSslHandler(current) : current.newHandler(connection.alloc()));
    return handlers;
  }
}
