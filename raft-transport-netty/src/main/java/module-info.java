/**
 * A transport for Balsa's Raft library over TCP, with optional TLS.
 *
 * <p>Start with {@link io.balsa.raft.transport.netty.NettyTransport}. Protobuf has no module descriptor, but a permanent
 * module name, so the compiler's warning about it is suppressed.
 */
@SuppressWarnings("requires-automatic")
module io.balsa.raft.transport.netty {
  requires transitive io.balsa.raft;
  requires transitive io.netty.handler;
  requires com.google.protobuf;
  requires io.netty.buffer;
  requires io.netty.codec;
  requires io.netty.common;
  requires io.netty.transport;
  requires io.netty.transport.classes.epoll;
  requires io.netty.transport.unix.common;
  requires org.slf4j;
  requires static com.github.luben.zstd_jni;
  requires static com.google.errorprone.annotations;
  requires static org.jspecify;

  exports io.balsa.raft.transport.netty;
  exports io.balsa.raft.transport.netty.tls;

  provides io.balsa.raft.spi.Transport.Network with
      io.balsa.raft.transport.netty.NettyNetwork;
}
