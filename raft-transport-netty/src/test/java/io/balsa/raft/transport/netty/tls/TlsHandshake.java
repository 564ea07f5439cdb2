package io.balsa.raft.transport.netty.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A TLS handshake in memory between the contexts of two hosts. */
final class TlsHandshake {
  final EmbeddedChannel serverChannel;
  private final SslHandler client;
  private final SslHandler server;
  private final FirstError clientError = new FirstError();
  private final FirstError serverError = new FirstError();

  private static final class FirstError extends ChannelInboundHandlerAdapter {
    private @Nullable Throwable error;

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      error = error == null ? cause : error;
    }

    /**
     * Describes the failure of the handshake, or a later error: with TLS 1.3, a client learns only after its handshake that its
     * certificate was refused.
     */
    Optional<String> describe(SslHandler handler) {
      return Optional.ofNullable(handler.handshakeFuture().cause())
          .or(() -> Optional.ofNullable(error))
          .map(TlsFailures::describe);
    }
  }

  /** @param host the host name for which the server's certificate must be valid */
  TlsHandshake(
      TlsContexts clientSide, TlsContexts serverSide, String host, ChannelHandler... ofServer) {
    client = clientSide.client().newHandler(ByteBufAllocator.DEFAULT, host, 2380);
    server = serverSide.server().newHandler(ByteBufAllocator.DEFAULT);
    EmbeddedChannel clientChannel = new EmbeddedChannel(client, clientError);
    serverChannel = new EmbeddedChannel(server, serverError);
    serverChannel.pipeline().addLast(ofServer);
    boolean moved = true;
    while (moved) {
      moved = move(clientChannel, serverChannel) | move(serverChannel, clientChannel);
    }
  }

  private static boolean move(EmbeddedChannel from, EmbeddedChannel to) {
    from.runPendingTasks();
    boolean moved = false;
    for (ByteBuf bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      moved = true;
      if (to.isOpen()) {
        to.writeInbound(bytes);
      } else {
        bytes.release();
      }
    }
    return moved;
  }

  /** Returns how the server explains that it refused the client, or empty if it accepted the client. */
  Optional<String> serverFailure() {
    return serverError.describe(server);
  }

  /** Returns how the client explains the failure, or empty without one. */
  Optional<String> clientFailure() {
    return clientError.describe(client);
  }

  String applicationProtocol() {
    return String.valueOf(client.applicationProtocol());
  }

  String version() {
    return client.engine().getSession().getProtocol();
  }

  String cipherSuite() {
    return client.engine().getSession().getCipherSuite();
  }

  X509Certificate serverCertificate() throws Exception {
    return (X509Certificate) client.engine().getSession().getPeerCertificates()[0];
  }
}
