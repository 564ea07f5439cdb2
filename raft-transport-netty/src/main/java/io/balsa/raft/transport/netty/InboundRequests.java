package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.PayloadBytes;
import io.balsa.raft.transport.netty.wire.proto.WireRequest;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Passes the requests of one connection to the handler, and sends the responses. Runs on the connection's event loop. */
final class InboundRequests {
  private final Channel channel;
  private final NodeId from;
  private final InboundDelivery deliveries;
  private int inProgress;

  InboundRequests(Channel channel, NodeId from, InboundDelivery deliveries) {
    this.channel = channel;
    this.from = from;
    this.deliveries = deliveries;
  }

  void onRequest(WireRequest request) {
    WireResponse.Builder response = WireResponse.newBuilder().setId(request.getId());
    if (inProgress >= OutboundRequests.REQUESTS_MAX) {
      send(response.setRefused(true).setFailure("the peer has too many requests in progress"));
      return;
    }
    inProgress++;
    CompletableFuture<Bytes> result =
        deliveries.request(from, PayloadBytes.fromWire(request.getBody()));
    var deadline =
        channel
            .eventLoop()
            .schedule(
                () -> result.cancel(false), request.getTimeoutMillis(), TimeUnit.MILLISECONDS);
    var _ =
        result.whenCompleteAsync(
            (body, failure) -> {
              inProgress--;
              if (deadline.cancel(false)) { // Otherwise, the peer no longer waits.
                send(withResult(response, body, failure));
              }
            },
            channel.eventLoop());
  }

  private static WireResponse.Builder withResult(
      WireResponse.Builder response, Bytes body, @Nullable Throwable failure) {
    if (failure != null) {
      return response.setFailure(Handshake.printable(String.valueOf(failure.getMessage())));
    }
    return body.size() > RequestHandler.BYTES_MAX
        ? response.setFailure("the response is larger than " + RequestHandler.BYTES_MAX + " bytes")
        : response.setBody(PayloadBytes.toWire(body));
  }

  /** Drops the response if the peer reads too slowly. The request then times out. */
  private void send(WireResponse.Builder response) {
    if (channel.bytesBeforeWritable() <= OutboundRequests.BYTES_MAX) {
      channel
          .writeAndFlush(FrameLayout.frame(channel.alloc(), FrameType.RESPONSE, response.build()))
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
  }
}
