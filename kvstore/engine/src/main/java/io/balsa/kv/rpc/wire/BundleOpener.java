package io.balsa.kv.rpc.wire;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/**
 * Unwraps each {@link MessageBundle} between gRPC and its HTTP/2 handler. Add it to the end of every connection's
 * pipeline, and {@link #transportFilter} to the transport filters of the same server. Stateless.
 */
@Sharable
public final class BundleOpener extends ChannelOutboundHandlerAdapter {
  private static final Attributes.Key<Boolean> INSTALLED = Attributes.Key.create("opens bundles");

  /** Returns a filter that marks all connections of a server as able to unwrap bundles. */
  public static ServerTransportFilter transportFilter() {
    return new ServerTransportFilter() {
      @Override
      public Attributes transportReady(Attributes transport) {
        return transport.toBuilder().set(INSTALLED, true).build();
      }
    };
  }

  /** Whether the call's connection can unwrap bundles. In-process connections can't. */
  public static boolean isInstalled(ServerCall<?, ?> call) {
    return Boolean.TRUE.equals(call.getAttributes().get(INSTALLED));
  }

  /**
   * Removes the header and the mark in front of a bundle. This doesn't disturb gRPC's flow control, which counted the
   * original size before this call and releases the same size when the write completes.
   */
  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBufHolder frame) {
      ByteBuf content = frame.content();
      if (BundleMark.isAt(content, content.readerIndex() + MessageBundle.HEADER_BYTES)) {
        content.skipBytes(MessageBundle.HEADER_BYTES + BundleMark.BYTES);
      }
    }
    var unused = ctx.write(message, promise);
  }
}
