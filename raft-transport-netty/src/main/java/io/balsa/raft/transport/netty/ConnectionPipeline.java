package io.balsa.raft.transport.netty;

import io.balsa.raft.spi.Transport.ClientHandler;
import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOutboundInvoker;
import io.netty.handler.flush.FlushConsolidationHandler;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The channel pipeline of inbound and outbound connections. Stateless. */
final class ConnectionPipeline {
  private static final Logger log = LoggerFactory.getLogger(ConnectionPipeline.class);

  private ConnectionPipeline() {}

  /** @param handler creates the handler that receives the decoded frames; called once per connection */
  static ChannelHandler endingWith(
      Encryption encryption, Function<FrameDecoder, ChannelHandler> handler) {
    return new ChannelInitializer<Channel>() {
      @Override
      protected void initChannel(Channel channel) {
        encryption.newHandlers(channel.alloc()).forEach(channel.pipeline()::addLast);
        FrameDecoder frames = new FrameDecoder(Handshake.BODY_BYTES_MAX);
        channel.pipeline().addLast(new PacedWrites(channel), frames, handler.apply(frames));
      }
    };
  }

  /**
   * Sets up either end of a client's connection: limits the frame size, detects silence, and batches the flushes of several
   * requests.
   */
  static void prepareForClient(Channel channel, FrameDecoder frames, boolean isClient) {
    frames.limitBodiesTo(ClientHandler.BYTES_MAX + Handshake.BODY_BYTES_MAX);
    channel
        .pipeline()
        .addFirst(new LivenessMonitor(DialedConnection.SILENCE_MAX, isClient))
        .addLast(
            new FlushConsolidationHandler(
                FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true));
  }

  /** Closes a channel, or the channel of a handler's context. Logs a warning if closing fails. */
  static void close(ChannelOutboundInvoker channel) {
    channel
        .close()
        .addListener(closed -> {
          if (!closed.isSuccess()) {
            log.warn("failed to close a connection", closed.cause());
          }
        });
  }
}
