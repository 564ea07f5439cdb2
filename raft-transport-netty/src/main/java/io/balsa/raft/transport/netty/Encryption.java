package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.OptionalSslHandler;
import java.net.InetSocketAddress;
import java.util.Optional;

/** Creates the TLS handler of a new connection. Each connection uses the latest certificates. */
@FunctionalInterface
interface Encryption {

  /** Returns empty if the connection isn't encrypted. */
  Optional<ChannelHandler> newHandler(ByteBufAllocator allocator);

  /** @param plaintextAccepted whether clients may also connect without TLS */
  static Encryption ofInbound(Optional<TlsContexts> tls, boolean plaintextAccepted) {
    return allocator ->
        tls.map(contexts ->
            plaintextAccepted
                ? new OptionalSslHandler(contexts.server())
                : contexts.server().newHandler(allocator));
  }

  /** @param host the address as configured, with the host name for which the certificate must be valid */
  static Encryption ofOutbound(Optional<TlsContexts> tls, InetSocketAddress host) {
    return allocator ->
        tls.map(contexts ->
            contexts.client().newHandler(allocator, host.getHostString(), host.getPort()));
  }
}
