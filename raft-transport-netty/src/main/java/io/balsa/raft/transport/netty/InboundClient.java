package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Transport.Client;
import io.balsa.raft.spi.Transport.ClientHandler;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.balsa.raft.transport.netty.tls.PeerCertificate;
import io.balsa.raft.transport.netty.wire.Frame;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.PayloadBytes;
import io.balsa.raft.transport.netty.wire.WireFormatException;
import io.balsa.raft.transport.netty.wire.proto.WireRequest;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Serves the connection of a client. Each frame with a body is a request, and the ids count from 1, so the host can refuse
 * a request without reading it. Runs on the connection's event loop, except for {@link #respond}.
 */
final class InboundClient extends ChannelInboundHandlerAdapter {
  /** The estimated memory of a request in progress, without its body. */
  static final int OVERHEAD_BYTES = 1024;

  private static final String NO_MEMORY = "the host's memory for clients (clientBytesMax) is full";

  private final Channel channel;
  private final ClientAdmission clients;
  private final Client client;
  private final AtomicLong account = new AtomicLong();
  private long lastId;

  /** The memory reserved for the frame that is arriving. */
  private long arrivingBytes;

  InboundClient(Channel channel, ClientAdmission clients) {
    this.channel = channel;
    this.clients = clients;
    Optional<X509Certificate> certificate = PeerCertificate.of(channel);
    this.client =
        new Client(
            certificate,
            certificate.flatMap(CertificateNames::commonName),
            SocketTypes.isUnix(channel)
                || isLocal(channel.remoteAddress(), channel.localAddress()));
  }

  /**
   * Returns whether a TCP connection comes from this machine. A loopback source alone doesn't show that: a sidecar proxy forwards
   * remote clients from such an address to the pod's own.
   */
  static boolean isLocal(SocketAddress source, SocketAddress target) {
    return source instanceof InetSocketAddress from
        && target instanceof InetSocketAddress to
        && (from.getAddress().equals(to.getAddress())
            || (from.getAddress().isLoopbackAddress() && to.getAddress().isLoopbackAddress()));
  }

  /** Returns whether the decoder should read a frame. Skips pings, which have no body. */
  boolean admit(int bodyBytes) {
    if (bodyBytes == 0 || !channel.isActive()) {
      return false;
    }
    lastId++;
    if (clients.reserve(account, bodyBytes + (long) OVERHEAD_BYTES)) {
      arrivingBytes = bodyBytes + (long) OVERHEAD_BYTES;
      return true;
    }
    send(WireResponse.newBuilder().setId(lastId).setRefused(true).setFailure(NO_MEMORY), 0);
    channel.config().setAutoRead(channel.isWritable()); // limits the unsent refusals
    return false;
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (channel.isWritable()) {
      channel.config().setAutoRead(true);
    }
    context.fireChannelWritabilityChanged();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object frame) {
    long id = lastId;
    long reserved = arrivingBytes;
    arrivingBytes = 0;
    try {
      WireRequest request = ((Frame) frame).parse(FrameType.REQUEST, WireRequest.parser());
      if (request.getId() != id) {
        throw new WireFormatException("a client has skipped its request " + id);
      }
      var _ =
          clients
              .handler()
              .orElseThrow()
              .handle(client, PayloadBytes.fromWire(request.getBody()))
              .whenComplete((body, failure) -> respond(id, reserved, body, failure));
    } catch (RuntimeException e) {
      respond(id, reserved, Bytes.EMPTY, e);
    } catch (WireFormatException e) {
      clients.release(account, reserved);
      context.fireExceptionCaught(e);
    }
  }

  private void respond(long id, long reserved, Bytes body, @Nullable Throwable failure) {
    WireResponse.Builder response = WireResponse.newBuilder().setId(id);
    if (failure != null) {
      send(
          response.setFailure(Handshake.printable(String.valueOf(failure.getMessage()))), reserved);
    } else if (body.size() > ClientHandler.BYTES_MAX) {
      send(response.setFailure("the response is larger than 16 MiB"), reserved);
    } else if (body.size() <= reserved || clients.reserve(account, body.size() - reserved)) {
      send(response.setBody(PayloadBytes.toWire(body)), Math.max(reserved, body.size()));
    } else {
      send(response.setFailure(NO_MEMORY), reserved);
    }
  }

  private void send(WireResponse.Builder response, long reserved) {
    channel.eventLoop().execute(() -> write(response.build(), reserved));
  }

  private void write(WireResponse response, long reserved) {
    try {
      channel
          .writeAndFlush(FrameLayout.frame(channel.alloc(), FrameType.RESPONSE, response))
          .addListener(written -> clients.release(account, reserved));
    } catch (OutOfMemoryError e) {
      clients.release(account, reserved);
      channel.pipeline().fireExceptionCaught(e);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    clients.release(account, arrivingBytes);
    arrivingBytes = 0;
    context.fireChannelInactive();
  }
}
