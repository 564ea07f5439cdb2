package io.balsa.raft.transport.netty;

import io.balsa.raft.model.InvalidConfigException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;

/** Where connections without TLS are allowed. */
enum Plaintext {
  /** Only on loopback addresses and Unix sockets, which other machines can't reach. The default. */
  LOOPBACK,
  ANYWHERE;

  /**
   * Returns why plaintext isn't allowed at an address.
   *
   * @param resolved the result of its lookup. If it is still a name, nothing is refused yet
   */
  Optional<InvalidConfigException> refusal(Address address, SocketAddress resolved) {
    InetAddress host = resolved instanceof InetSocketAddress tcp ? tcp.getAddress() : null;
    if (this == ANYWHERE || host == null || host.isLoopbackAddress()) {
      return Optional.empty();
    }
    return Optional.of(
        new InvalidConfigException(
            address
                + " is outside loopback, where connections without TLS are open to the whole network."
                + " Either use TLS (NettyNetwork.tls, in Spring as a bean; NettyTransportBuilder.tls; --cert, --key and --cacert),"
                + " or choose plaintext if you trust the network (NettyNetwork.plaintext; balsa.raft.plaintext=true;"
                + " NettyTransportBuilder.allowPlaintext; --plaintext)"));
  }

  /** Throws the {@link #refusal}, if there is one. */
  void check(Address address, SocketAddress resolved) {
    Optional<InvalidConfigException> refusal = refusal(address, resolved);
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }
}
