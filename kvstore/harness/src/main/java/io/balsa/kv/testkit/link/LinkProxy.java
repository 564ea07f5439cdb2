package io.balsa.kv.testkit.link;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A proxy through which one member reaches one port of another. While the target is down, the proxy doesn't
 * listen, so that new connections are refused. Runs its own threads until closed.
 */
final class LinkProxy implements AutoCloseable {
  private static final int BACKLOG = 64;
  private static final long PROBE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int PROBE_MILLIS = 500;

  private final InetSocketAddress listen;
  private final InetSocketAddress target;
  private final DirectedLink toTarget;
  private final DirectedLink fromTarget;
  private final Set<ProxiedConnection> connections = ConcurrentHashMap.newKeySet();

  /** Any thread may close this socket. The acceptor thread then opens a new one. */
  private volatile ServerSocket server;

  private volatile boolean closed;

  LinkProxy(
      InetSocketAddress listen,
      InetSocketAddress target,
      DirectedLink toTarget,
      DirectedLink fromTarget)
      throws IOException {
    this.listen = listen;
    this.target = target;
    this.toTarget = toTarget;
    this.fromTarget = fromTarget;
    this.server = bind();
    Thread acceptor = new Thread(this::accept, "link-" + listen);
    acceptor.setDaemon(true);
    acceptor.start();
  }

  /** Resets all current connections. */
  void resetAll() {
    connections.forEach(ProxiedConnection::reset);
  }

  void stallAll() {
    connections.forEach(ProxiedConnection::stall);
  }

  @Override
  public void close() throws IOException {
    closed = true;
    server.close();
    resetAll();
  }

  private ServerSocket bind() throws IOException {
    ServerSocket socket = new ServerSocket();
    try {
      socket.setReuseAddress(true);
      socket.bind(listen, BACKLOG);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private void accept() {
    while (!closed) {
      try {
        Socket client = server.accept();
        Thread opener = new Thread(() -> open(client), "link-open");
        opener.setDaemon(true);
        opener.start();
      } catch (IOException e) {
        if (!closed) {
          stopListening(); // Frees the address, because the socket may still be open.
          awaitTarget();
        }
      }
    }
  }

  private void open(Socket client) {
    ProxiedConnection[] self = new ProxiedConnection[1];
    ProxiedConnection connection =
        new ProxiedConnection(client, toTarget, fromTarget, () -> connections.remove(self[0]));
    self[0] = connection;
    connections.add(connection);
    try {
      connection.connect(target);
    } catch (IOException e) {
      connection.reset();
      stopListening();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Makes new connections fail. The acceptor thread listens again when the target accepts connections. */
  private void stopListening() {
    try {
      server.close();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException("can't stop listening on " + listen, e);
    }
  }

  private void awaitTarget() {
    while (!closed) {
      try {
        probe();
        server = bind();
        if (closed) {
          server.close();
        }
        return;
      } catch (IOException notListening) {
        LockSupport.parkNanos(PROBE_PAUSE_NANOS);
      }
    }
  }

  private void probe() throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(target, PROBE_MILLIS);
    }
  }
}
