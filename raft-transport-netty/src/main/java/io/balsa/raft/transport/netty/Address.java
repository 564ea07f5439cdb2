package io.balsa.raft.transport.netty;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.Optional;

/**
 * One of the addresses of an {@link Endpoint}. Immutable.
 *
 * @param socket a TCP address or a Unix socket
 * @param usesTls empty if the address has no scheme, so that the {@link TlsMode} decides
 */
record Address(SocketAddress socket, Optional<Boolean> usesTls) {
  static Address of(InetSocketAddress socket) {
    return new Address(socket, Optional.empty());
  }

  /** Returns the name for which the server's certificate must be valid: the host, or a file's name without a port. */
  InetSocketAddress serverName() {
    return socket instanceof UnixDomainSocketAddress file
        ? InetSocketAddress.createUnresolved(
            String.valueOf(file.getPath().getFileName()).replaceFirst("^\\[?(.+?)]?:\\d+$", "$1"),
            0)
        : (InetSocketAddress) socket;
  }

  /** Returns {@code host:port} or the path, for the log. */
  @Override
  public String toString() {
    return socket instanceof InetSocketAddress tcp ? Endpoint.format(tcp) : socket.toString();
  }
}
