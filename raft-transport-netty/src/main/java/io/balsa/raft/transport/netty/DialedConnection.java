package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Transport.ClientHandler;
import io.balsa.raft.spi.Transport.Dialer.NoListenerException;
import io.balsa.raft.transport.netty.tls.TlsFailures;
import io.balsa.raft.transport.netty.wire.Frame;
import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.PayloadBytes;
import io.balsa.raft.transport.netty.wire.WireFormatException;
import io.balsa.raft.transport.netty.wire.proto.WireRequest;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A client's connection to an {@link InboundClient}, with any number of requests in flight. Runs on the event loop. */
final class DialedConnection extends ChannelInboundHandlerAdapter {
  /** The time after which a silent connection, or an attempt to connect, fails. */
  static final Duration SILENCE_MAX = Duration.ofSeconds(5);

  /** The maximum size of the requests in flight. It leaves half of a host's default memory for clients to the other clients. */
  private static final long BYTES_MAX = 2L * ClientHandler.BYTES_MAX;

  private final long clusterId;
  private final Map<Long, CompletableFuture<Bytes>> inFlight = new HashMap<>();
  private final Map<CompletableFuture<Bytes>, Bytes> unsent = new LinkedHashMap<>();
  private final CompletableFuture<String> ended = new CompletableFuture<>();
  private @Nullable Channel admitted;
  private boolean hasNoListener;
  private long lastId;
  private long bytes;

  DialedConnection(long clusterId) {
    this.clusterId = clusterId;
  }

  /** Completes with the reason when the connection has failed. */
  CompletableFuture<String> ended() {
    return ended;
  }

  void request(Bytes request, CompletableFuture<Bytes> response, Duration timeout, EventLoop loop) {
    long size = request.size() + (long) InboundClient.OVERHEAD_BYTES;
    long buffered = admitted == null ? 0 : admitted.bytesBeforeWritable();
    if (ended.isDone() || Math.max(bytes, buffered) > BYTES_MAX - size) {
      response.completeExceptionally(notSent(ended.getNow("too many requests are in flight")));
      return;
    }
    bytes += size;
    var timer =
        loop.schedule(
            () -> fail(response, "no response in time"), timeout.toNanos(), TimeUnit.NANOSECONDS);
    var _ =
        response.whenCompleteAsync(
            (body, failure) -> {
              bytes -= size;
              timer.cancel(false);
              unsent.remove(response);
            },
            loop);
    send(response, request);
  }

  private void send(CompletableFuture<Bytes> response, Bytes request) {
    if (admitted == null) {
      unsent.put(response, request);
    } else if (!response.isDone()) {
      ByteBuf frame;
      try { // The host counts the requests, so one that isn't sent must not get an id.
        var wire = WireRequest.newBuilder().setId(lastId + 1).setBody(PayloadBytes.toWire(request));
        frame = FrameLayout.frame(admitted.alloc(), FrameType.REQUEST, wire.build());
      } catch (OutOfMemoryError e) {
        response.completeExceptionally(new ConnectException("the client has no memory: " + e));
        return;
      }
      inFlight.put(++lastId, response);
      write(admitted, frame);
    }
  }

  private static void write(Channel channel, ByteBuf frame) {
    channel.writeAndFlush(frame).addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    var hello = Handshake.helloTo(clusterId).build();
    write(context.channel(), FrameLayout.frame(context.alloc(), FrameType.CLIENT_HELLO, hello));
  }

  void onConnectFailure(Throwable cause) {
    hasNoListener = ConnectionFailure.isConnectionRefused(cause);
    end(ConnectionFailure.describe(cause));
  }

  void onHandshakeTimeout() {
    if (admitted == null) {
      end("no connection within " + SILENCE_MAX.toSeconds() + " s");
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message)
      throws WireFormatException {
    Frame frame = (Frame) message;
    if (frame.type() == FrameType.PING || ended.isDone()) {
      return;
    }
    WireResponse response = frame.parse(FrameType.RESPONSE, WireResponse.parser());
    CompletableFuture<Bytes> future = inFlight.remove(response.getId());
    if (admitted == null && response.hasFailure()) {
      end(Handshake.printable(response.getFailure()));
    } else if (admitted == null
        && !ProtocolVersions.supported().contains(response.getProtocolVersion())) {
      end("the host has chosen the unsupported protocol version " + response.getProtocolVersion());
    } else if (admitted == null) {
      admitted = context.channel();
      ConnectionPipeline.prepareForClient(
          admitted, context.pipeline().get(FrameDecoder.class), true);
      var waiting = new LinkedHashMap<>(unsent);
      unsent.clear();
      waiting.forEach(this::send);
    } else if (future != null && response.hasFailure()) {
      String why = Handshake.printable(response.getFailure());
      future.completeExceptionally(
          response.getRefused() ? new ConnectException(why) : new IOException(why));
    } else if (future != null) {
      future.complete(PayloadBytes.fromWire(response.getBody()));
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    end(ConnectionFailure.describe(TlsFailures.unwrap(failure)));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    end("the connection was closed");
  }

  /** Fails all requests with the first reason given: closing the channel calls this method again. */
  void end(String why) {
    ended.complete(why);
    List.copyOf(admitted == null ? unsent.keySet() : inFlight.values())
        .forEach(response -> fail(response, ended.join()));
  }

  private void fail(CompletableFuture<Bytes> response, String why) {
    response.completeExceptionally(admitted == null ? notSent(why) : new IOException(why));
  }

  private ConnectException notSent(String why) {
    return hasNoListener ? new NoListenerException(why) : new ConnectException(why);
  }
}
