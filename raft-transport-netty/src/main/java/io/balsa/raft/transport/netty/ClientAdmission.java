package io.balsa.raft.transport.netty;

import io.balsa.raft.spi.Transport.ClientHandler;
import io.netty.channel.Channel;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The handler and the limits that all clients of a host share. Thread-safe. */
final class ClientAdmission {
  /** The memory that a connection gets even if other clients have exhausted the limit. */
  private static final int GUARANTEED_BYTES = 16 << 10;

  private final int clientsMax;
  private final long bytesMax;
  private final Semaphore connections;
  private final AtomicLong usedBytes = new AtomicLong();
  private volatile @Nullable ClientHandler handler;

  ClientAdmission(int clientsMax, long bytesMax) {
    this.clientsMax = clientsMax;
    this.bytesMax = bytesMax;
    this.connections = new Semaphore(clientsMax);
  }

  void serve(ClientHandler next) {
    handler = next;
  }

  Optional<ClientHandler> handler() {
    return Optional.ofNullable(handler);
  }

  /** Admits a client's connection, and counts it towards the limit until it is closed. Returns the reason if it is refused. */
  Optional<String> admit(Channel channel) {
    if (handler == null) {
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
    // A connection within its guaranteed memory may exceed the shared limit. The total excess is
    // capped, because requests can outlive their connection.
    long extra = own <= GUARANTEED_BYTES ? (long) GUARANTEED_BYTES * clientsMax : 0;
    if (used - extra > bytesMax) {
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
