package io.balsa.raft.transport.netty;

import io.balsa.raft.spi.Transport.ClientHandler;
import io.netty.channel.Channel;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The handler and the limits that all clients of a host share. Thread-safe. */
final class ClientAdmission {
  /** The memory that a connection gets even if other clients have exhausted the limit. */
  private static final int GUARANTEED_BYTES = 16 << 10;

  private final NettyTransportConfig config;
  private final Semaphore connections;
  private final AtomicLong usedBytes = new AtomicLong();
  private volatile @Nullable ClientHandler handler;

  ClientAdmission(NettyTransportConfig config) {
    this.config = config;
    this.connections = new Semaphore(config.clientsMax());
  }

  void serve(ClientHandler next) {
    handler = next;
  }

  boolean isServed() {
    return handler != null;
  }

  ClientHandler handler() {
    return Objects.requireNonNull(handler);
  }

  /** Counts the connection until it is closed, or returns why it is refused. */
  Optional<String> admit(Channel channel) {
    if (!isServed()) {
      return Optional.of("this host doesn't serve clients");
    }
    if (!connections.tryAcquire()) {
      return Optional.of("this host has too many clients; raise its clientsMax");
    }
    channel.closeFuture().addListener(closed -> connections.release());
    return Optional.empty();
  }

  /** Reserves memory if there is room. {@code account} is the memory that the connection uses. */
  boolean reserve(AtomicLong account, long bytes) {
    long own = account.addAndGet(bytes);
    long used = usedBytes.addAndGet(bytes);
    // Requests outlive their connection, so the guarantee needs a limit of its own.
    long extra = own <= GUARANTEED_BYTES ? (long) GUARANTEED_BYTES * config.clientsMax() : 0;
    if (used - extra > config.clientBytesMax()) {
      release(account, bytes);
      return false;
    }
    return true;
  }

  void release(AtomicLong account, long bytes) {
    account.addAndGet(-bytes);
    usedBytes.addAndGet(-bytes);
  }
}
