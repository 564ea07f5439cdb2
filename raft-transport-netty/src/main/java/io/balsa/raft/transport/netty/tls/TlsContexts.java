package io.balsa.raft.transport.netty.tls;

import io.netty.handler.ssl.SslContext;

/**
 * The source of the contexts for TLS connections. Each new connection requests a context, so certificates can be
 * replaced without closing existing connections. Only with {@link ReloadingTls} are open connections verified again. Implementations are thread-safe.
 */
public interface TlsContexts {

  /** Returns the context for inbound connections. */
  SslContext server();

  /** Returns the context for outbound connections. */
  SslContext client();
}
