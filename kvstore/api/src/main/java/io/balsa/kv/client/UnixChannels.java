package io.balsa.kv.client;

import io.balsa.kv.api.UnixUrl;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.UnixDomainSocketAddress;

/** Channels to Unix sockets. Unlike gRPC's own, they need no native library. Thread-safe. */
final class UnixChannels {
  /** One daemon thread for all such channels of the process, started by the first connection. */
  private static final EventLoopGroup LOOP =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("balsa-unix-client", true), NioIoHandler.newFactory());

  private UnixChannels() {}

  static NettyChannelBuilder to(UnixUrl member) {
    return NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(member.file()))
        .channelFactory(NioDomainSocketChannel::new, UnixDomainSocketAddress.class)
        .eventLoopGroup(LOOP)
        .withOption(ChannelOption.SO_KEEPALIVE, null) // Netty warns about options of TCP.
        .overrideAuthority(member.authority());
  }
}
