package io.balsa.raft.memory;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import io.balsa.raft.spi.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A host's transport in a {@link MemoryNetwork}. One serial executor delivers its incoming messages. Thread-safe. */
final class MemoryTransport implements Transport {
  private static final Logger log = LoggerFactory.getLogger(MemoryTransport.class);
  private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(10);

  private final MemoryNetwork network;
  private final NodeId self;
  private final RaftRuntime runtime;
  private final Lane lane;

  /** The peers that this host has sent messages to. The host is notified when one of these peers leaves the network. */
  private final Set<NodeId> contactedPeers = ConcurrentHashMap.newKeySet();

  private final AtomicLong waitingBytes = new AtomicLong();
  private volatile @Nullable Inbound inbound;
  private volatile @Nullable ClientHandler clients;
  private volatile boolean closed;

  MemoryTransport(MemoryNetwork network, NodeId self, RaftRuntime runtime) {
    this.network = network;
    this.self = self;
    this.runtime = runtime;
    this.lane = runtime.lane("balsa-memory-transport-" + self);
  }

  NodeId self() {
    return self;
  }

  @Override
  public synchronized void start(Inbound receiver) {
    if (closed || inbound != null) {
      throw new IllegalStateException("the transport of " + self + " was already started");
    }
    inbound = receiver;
    network.join(this);
  }

  @Override
  public void send(NodeId to, List<GroupMessage> messages) {
    Optional<MemoryTransport> receiver = network.find(to);
    boolean open = network.find(self).filter(joined -> joined == this).isPresent();
    if (!open || receiver.isEmpty() || network.isCut(self, to) || messages.isEmpty()) {
      return;
    }
    contactedPeers.add(to);
    List<GroupMessage> sent = List.copyOf(messages);
    long bytes = sent.stream().mapToLong(each -> each.message().sizeBytes()).sum();
    receiver.get().accept(self, bytes, peer -> peer.onMessages(self, sent));
  }

  @Override
  public void serveClients(ClientHandler handler) {
    clients = handler;
  }

  Optional<ClientHandler> clientHandler() {
    return Optional.ofNullable(clients);
  }

  void peerLeft(NodeId peer) {
    if (contactedPeers.remove(peer) && !network.isCut(self, peer)) {
      accept(peer, 0, receiver -> receiver.onPeerUnreachable(peer));
    }
  }

  private synchronized void accept(NodeId from, long bytes, Consumer<Inbound> delivery) {
    long waiting = waitingBytes.get();
    if (waiting > 0 && waiting + bytes > MemoryNetwork.INBOX_BYTES_MAX) {
      return;
    }
    waitingBytes.addAndGet(bytes);
    lane.execute(() -> {
      waitingBytes.addAndGet(-bytes);
      if (!closed && !network.isCut(from, self)) {
        delivery.accept(Objects.requireNonNull(inbound));
      }
    });
  }

  @Override
  public void close() {
    network.leave(this);
    closed = true;
    CompletableFuture<Void> ended = lane.shutdown();
    if (!lane.isCurrent() && !runtime.awaitQuietly(ended, CLOSE_PATIENCE)) {
      log.warn("{}: the transport is closed, but a message is still being handled", self);
    }
  }
}
