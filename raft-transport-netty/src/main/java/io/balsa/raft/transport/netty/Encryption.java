package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.tls.CertificateWatch;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.OptionalSslHandler;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Creates the TLS handlers of a new connection. Each connection uses the latest certificates. */
@FunctionalInterface
interface Encryption {
  /** Returns the handlers in the order of the pipeline; none if the connection isn't encrypted. */
  List<ChannelHandler> newHandlers(ByteBufAllocator allocator);

  /** @param plaintextAccepted whether clients may also connect without TLS */
  static Encryption ofInbound(Optional<TlsContexts> tls, boolean plaintextAccepted) {
    return of(
        tls,
        true,
        (contexts, allocator) ->
            plaintextAccepted
                ? new OptionalSslHandler(contexts.server())
                : contexts.server().newHandler(allocator));
  }

  /** @param host the address as configured, with the host name for which the certificate must be valid */
  static Encryption ofOutbound(Optional<TlsContexts> tls, InetSocketAddress host) {
    return of(
        tls,
        false,
        (contexts, allocator) ->
            contexts.client().newHandler(allocator, host.getHostString(), host.getPort()));
  }

  private static Encryption of(
      Optional<TlsContexts> tls,
      boolean isInbound,
      BiFunction<TlsContexts, ByteBufAllocator, ChannelHandler> cipher) {
    return allocator -> {
      List<ChannelHandler> handlers = new ArrayList<>();
      tls.ifPresent(contexts -> {
        CertificateWatch.of(contexts, isInbound).ifPresent(handlers::add);
        handlers.addFirst(cipher.apply(contexts, allocator));
      });
      return handlers;
    };
  }
}
