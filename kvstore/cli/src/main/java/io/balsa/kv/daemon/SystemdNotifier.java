package io.balsa.kv.daemon;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd that the member is ready, as etcd does. Without this message, systemd stops a service with
 * {@code Type=notify} after 90 s, because its start seems to hang; see sd_notify(3). Stateless.
 */
final class SystemdNotifier {
  private static final Logger log = LoggerFactory.getLogger(SystemdNotifier.class);

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private SystemdNotifier() {}

  /** Does nothing unless systemd waits for the message. */
  static void notifyReady() {
    String path = System.getenv("NOTIFY_SOCKET");
    if (path == null || path.isEmpty()) {
      return;
    }
    try {
      send(path);
    } catch (IOException | RuntimeException e) {
      log.error("can't tell systemd that the member is ready; use Type=exec in the unit file", e);
    }
  }

  static void send(String path) throws IOException {
    if (!Epoll.isAvailable()) {
      throw new IOException("Netty's native library isn't available", Epoll.unavailabilityCause());
    }
    byte[] text = "READY=1".getBytes(StandardCharsets.UTF_8);
    ByteBuffer message = ByteBuffer.allocateDirect(text.length).put(text);
    Socket socket = Socket.newSocketDomainDgram();
    try {
      // The first character of an abstract address is NUL, which the variable contains as @.
      socket.connect(new DomainSocketAddress(path.replaceFirst("^@", "\0")));
      while (socket.write(message, 0, text.length) == 0) {
        LockSupport.parkNanos(RETRY_NANOS); // The receiver's queue is full.
      }
    } finally {
      socket.close();
    }
  }
}
