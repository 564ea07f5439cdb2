package io.balsa.kv.server;

import io.balsa.kv.model.StartupException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/** Ports of the loopback interface, which stay reserved while the members that use them restart. Not thread-safe. */
public final class LoopbackPorts implements AutoCloseable {
  /*
   * A free port that is only looked up can be taken by another process before the member binds it. Therefore, a socket
   * that neither listens nor connects stays bound to each port. With SO_REUSEPORT, the sockets of the members can use the
   * same port, but other users and sockets without this option can't. Where SO_REUSEPORT doesn't exist (Windows), the
   * ports are free between the lookup and the start of the member.
   */
  private final List<Integer> ports = new ArrayList<>();
  private final List<SocketChannel> reservations = new ArrayList<>();
  private boolean isShared = true;

  /**
   * Reserves the given ports; a port of 0 stands for any free port.
   *
   * @throws StartupException if a port is in use
   */
  public static LoopbackPorts reserve(List<Integer> wanted) {
    LoopbackPorts reserved = new LoopbackPorts();
    for (int port : wanted) {
      try {
        reserved.add(port);
      } catch (IOException e) {
        reserved.close();
        throw new StartupException(
            "can't use the port " + port + " of the embedded store: " + e.getMessage(), e);
      }
    }
    return reserved;
  }

  private void add(int port) throws IOException {
    SocketChannel socket = SocketChannel.open(StandardProtocolFamily.INET);
    reservations.add(socket);
    isShared = socket.supportedOptions().contains(StandardSocketOptions.SO_REUSEPORT);
    if (isShared) {
      socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
    }
    socket.bind(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), port));
    ports.add(((InetSocketAddress) socket.getLocalAddress()).getPort());
    if (!isShared) {
      socket.close();
    }
  }

  /** Whether members must listen with SO_REUSEPORT. */
  public boolean isShared() {
    return isShared;
  }

  public List<Integer> ports() {
    return ports;
  }

  @Override
  public void close() {
    for (SocketChannel reservation : reservations) {
      try {
        reservation.close();
      } catch (IOException e) {
        throw new java.io.UncheckedIOException("can't release a port", e);
      }
    }
  }
}
