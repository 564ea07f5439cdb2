package io.balsa.raft.memory;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * An in-process network. The network connects all transports that it has created, and can simulate broken links.
 *
 * <p>Thread-safe. Messages are lost only on a broken link or if the receiver's queue is full. Messages from one host to
 * another stay in order.
 */
public final class MemoryNetwork implements Transport.Network {
  /** The maximum number of bytes queued per receiver. Further messages are dropped. */
  static final long INBOX_BYTES_MAX = 256L << 20;

  private final Map<NodeId, MemoryTransport> started = new ConcurrentHashMap<>();
  private final Set<Link> cuts = ConcurrentHashMap.newKeySet();

  private final RaftRuntime runtime;

  /** Creates a network that delivers messages on daemon threads, which end when they are idle. */
  public MemoryNetwork() {
    this(ThreadRuntime.daemon());
  }

  /** Creates a network that delivers messages on serial executors of this runtime. */
  public MemoryNetwork(RaftRuntime runtime) {
    this.runtime = runtime;
  }

  /** Returns a new transport for a host. Only one transport per host can be open at a time. */
  public Transport transport(NodeId self) {
    return new MemoryTransport(this, self, runtime);
  }

  /** Returns a new transport for a host. The endpoint must equal the host's node id. */
  @Override
  public Transport transport(NodeId self, String endpoint) {
    return transport(self);
  }

  /** Returns a dialer for clients. A host's endpoint is its node id. Broken links don't affect clients. */
  @Override
  public Transport.Dialer dialer() {
    RaftRuntime.Lane lane = runtime.lane("balsa-memory-dialer");
    return (endpoint, request, timeout) -> {
      var handler =
          started.values().stream()
              .filter(host -> host.self().value().equals(endpoint))
              .findAny()
              .flatMap(MemoryTransport::clientHandler);
      if (handler.isEmpty()) {
        return CompletableFuture.failedFuture(
            new Transport.Dialer.NoListenerException("no such host serves clients"));
      }
      CompletableFuture<Bytes> response = new CompletableFuture<>();
      var timer =
          lane.schedule(
              timeout,
              () -> response.completeExceptionally(new IOException("no response in time")));
      var _ =
          CompletableFuture.completedFuture(request)
              .thenComposeAsync(sent -> handler.get().handle(Transport.Client.UNKNOWN, sent), lane)
              .handleAsync(
                  (body, failure) -> {
                    timer.cancel();
                    return failure == null
                        ? response.complete(body)
                        : response.completeExceptionally(new IOException(failure));
                  },
                  lane);
      return response;
    };
  }

  /** Drops all messages between two hosts, including those in flight, until {@link #heal}. */
  public void cut(NodeId a, NodeId b) {
    cuts.add(new Link(a, b));
    cuts.add(new Link(b, a));
  }

  /** Drops all messages from one host to another. Messages in the opposite direction are still delivered. */
  public void cutOneWay(NodeId from, NodeId to) {
    cuts.add(new Link(from, to));
  }

  /** Drops all messages between this host and the other hosts that are currently running, until {@link #heal}. */
  public void isolate(NodeId node) {
    started.keySet().stream().filter(other -> !other.equals(node)).forEach(o -> cut(node, o));
  }

  /** Restores all links. Dropped messages stay lost. */
  public void heal() {
    cuts.clear();
  }

  boolean isCut(NodeId from, NodeId to) {
    return cuts.contains(new Link(from, to));
  }

  Optional<MemoryTransport> find(NodeId node) {
    return Optional.ofNullable(started.get(node));
  }

  void join(MemoryTransport transport) {
    if (started.putIfAbsent(transport.self(), transport) != null) {
      throw new InvalidConfigException(transport.self() + " is already on this network");
    }
  }

  /** Removes a host, and notifies its peers as if their connections had been refused. */
  void leave(MemoryTransport transport) {
    if (!started.remove(transport.self(), transport)) {
      return;
    }
    List<MemoryTransport> others = new ArrayList<>(started.values());
    for (MemoryTransport other : others) {
      other.peerLeft(transport.self());
    }
  }

  private record Link(NodeId from, NodeId to) {}
}
