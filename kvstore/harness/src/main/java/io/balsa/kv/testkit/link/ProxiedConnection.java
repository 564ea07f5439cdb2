package io.balsa.kv.testkit.link;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.concurrent.ThreadLocalRandom;

/** A connection through a proxy: two sockets and one thread per direction. */
final class ProxiedConnection {
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final int CONNECT_MILLIS = 2_000;

  private final Socket client;
  private final Socket server = new Socket();
  private final DirectedLink toServer;
  private final DirectedLink toClient;
  private final Runnable onEnd;
  private volatile boolean reset;
  private volatile boolean stalled;

  /** @param onEnd called once both directions have ended */
  ProxiedConnection(Socket client, DirectedLink toServer, DirectedLink toClient, Runnable onEnd) {
    this.client = client;
    this.toServer = toServer;
    this.toClient = toClient;
    this.onEnd = onEnd;
  }

  /** Waits until neither direction is cut, connects to the target and starts copying. */
  void connect(InetSocketAddress target) throws IOException, InterruptedException {
    toServer.awaitUncut();
    toClient.awaitUncut();
    client.setTcpNoDelay(true);
    server.setTcpNoDelay(true);
    server.connect(target, CONNECT_MILLIS);
    start("link-to-server", client, server, toServer);
    start("link-to-client", server, client, toClient);
  }

  /** Resets both sockets. Idempotent. */
  void reset() {
    reset = true;
    reset(client);
    reset(server);
    onEnd.run();
  }

  /** Stops forwarding bytes and the end of the stream. Both sockets stay open. */
  void stall() {
    stalled = true;
  }

  private void start(String name, Socket from, Socket to, DirectedLink wire) {
    Thread thread = new Thread(() -> copy(from, to, wire), name);
    thread.setDaemon(true);
    thread.start();
  }

  private void copy(Socket from, Socket to, DirectedLink wire) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int bytes = in.read(buffer); bytes >= 0; bytes = in.read(buffer)) {
        switch (wire.transmit(bytes)) {
          case CONNECTION_RESET -> {
            reset();
            return;
          }
          case CORRUPTED -> flipOneBit(buffer, bytes);
          case DELIVERED -> {}
        }
        if (!stalled) {
          out.write(buffer, 0, bytes);
        }
      }
      if (stalled) {
        return;
      }
      wire.awaitUncut(); // A cut link must also delay the end of the stream.
      to.shutdownOutput();
      if (from.isOutputShutdown()) {
        reset();
      }
    } catch (IOException e) {
      if (!reset && !stalled) {
        resetWhenUncut(wire);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits until the link isn't cut, then resets both sockets. */
  private void resetWhenUncut(DirectedLink wire) {
    try {
      wire.awaitUncut();
      reset();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void flipOneBit(byte[] buffer, int bytes) {
    ThreadLocalRandom chance = ThreadLocalRandom.current();
    buffer[chance.nextInt(bytes)] ^= (byte) (1 << chance.nextInt(Byte.SIZE));
  }

  private static void reset(Socket socket) {
    try (socket) {
      if (!socket.isClosed()) {
        socket.setSoLinger(true, 0); // Makes close send a reset.
      }
    } catch (SocketException closedAlready) {
      return; // The socket is already closed, or was never connected.
    } catch (IOException e) {
      throw new UncheckedIOException("can't close a socket", e);
    }
  }
}
