package io.balsa.raft.testkit.world;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Raft's transport on the simulated network. Each message is a packet, including the chunks of snapshots. Subclasses can
 * observe messages, resolve addresses and refuse peers.
 */
public class SimTransport implements Transport {
  private final SimNetwork network;
  final SimProcess process;
  private final NodeId self;
  private final boolean hasIoThread;
  private final boolean reportsFailures;
  private final Map<NodeId, String> endpoints = new TreeMap<>();
  private final Map<NodeId, String> callers = new TreeMap<>();
  private final Set<NodeId> released = new TreeSet<>();
  private @Nullable Inbound inbound;
  @Nullable ClientHandler clients;

  public SimTransport(SimNetwork network, SimProcess process, NodeId self) {
    this.network = network;
    this.process = process;
    this.self = self;
    this.hasIoThread = network.world.isEnabled("io-thread", 0.75);
    this.reportsFailures = network.world.isEnabled("refused-connections", 0.5);
  }

  /** Returns the host of a peer, or null if it is unknown. By default, hosts are named after their nodes. */
  protected @Nullable String hostOf(NodeId peer) {
    return peer.value();
  }

  /** Like the Netty transport, also tries the address from which a peer has called, and asks the others about an unknown peer. */
  protected final @Nullable String locate(NodeId peer) {
    String known = endpoint(peer).or(() -> askPeersFor(peer)).orElse(null);
    return known == null || passesHandshake(listener(known, peer))
        ? known
        : connectedFrom(peer).orElse(callers.getOrDefault(peer, known));
  }

  /**
   * Returns the host from which a peer would have connected to this transport. The Netty transport connects to each peer that it
   * knows, even if it has no message for it.
   */
  private Optional<String> connectedFrom(NodeId peer) {
    return network.transports.values().stream()
        .filter(other ->
            other.self.equals(peer) && passesHandshake(other) && !other.released.contains(self))
        .filter(other -> process.host().equals(other.endpoints.get(self)))
        .map(other -> other.process.host())
        .filter(host -> !network.isCut(host, process.host()))
        .sorted()
        .findFirst();
  }

  /**
   * Returns whether the other transport is open, and isn't of another cluster. This only affects the choice of addresses. Unlike with
   * Netty, messages still reach a foreign host, so that Raft's own check is tested too.
   */
  private boolean passesHandshake(@Nullable SimTransport other) {
    return other != null && other.isOpen() && !HostIdentity.areForeign(cluster(), other.cluster());
  }

  private long cluster() {
    return (inbound == null ? HostIdentity.NONE : inbound.identity()).cluster();
  }

  private Optional<String> askPeersFor(NodeId unknown) {
    return endpoints.entrySet().stream()
        .filter(peer -> !network.isCut(process.host(), peer.getValue()))
        .flatMap(peer -> Stream.ofNullable(listener(peer.getValue(), peer.getKey())))
        .flatMap(peer -> peer.endpoint(unknown).stream())
        .findFirst();
  }

  /** Called for each message that isn't reported as discarded, and may therefore arrive at any time. */
  protected void onTransmitted(NodeId to, GroupMessage message) {}

  /** Passes a message to Raft. Called on the process's I/O executor. */
  protected void receive(Inbound receiver, NodeId from, GroupMessage message) {
    receiver.onMessages(from, List.of(message));
  }

  /** Calls Raft on the process's I/O executor if the transport is open by then, for example to replay a message. */
  public final void inject(Consumer<Inbound> call) {
    process.io.execute(() -> ifOpen(call));
  }

  private void ifOpen(Consumer<Inbound> call) {
    if (inbound != null) {
      call.accept(inbound);
    }
  }

  @Override
  public void start(Inbound receiver) {
    process.checkAlive();
    inbound = receiver;
    network.transports.put(process.host(), this);
  }

  @Override
  public void setEndpoint(NodeId peer, String endpoint) {
    endpoints.put(peer, endpoint);
  }

  @Override
  public void retainPeer(NodeId peer) {
    released.remove(peer);
  }

  @Override
  public void releasePeer(NodeId peer) {
    released.add(peer);
  }

  private Optional<String> endpoint(NodeId peer) {
    return Optional.ofNullable(endpoints.get(peer));
  }

  @Override
  public void serveClients(ClientHandler handler) {
    clients = handler;
  }

  /** Returns whether the transport has started, and has neither been closed nor crashed. */
  public final boolean isOpen() {
    return inbound != null && process.isAlive();
  }

  @Override
  public void send(NodeId to, List<GroupMessage> messages) {
    if (!isOpen()) {
      return;
    }
    String host = hostOf(to);
    boolean isRefused = host != null && isRefused(host, to);
    if (isRefused) {
      network.world.reached("TRUE_HINT");
      network.world.after(network.delay(), () -> inject(raft -> raft.onPeerUnreachable(to)));
    }
    for (GroupMessage message : messages) {
      long bytes = message.message().sizeBytes();
      if (host == null
          || isRefused
          || !network.send(process, host, bytes, () -> arrive(host, to, message))) {
        inject(raft -> raft.onDiscarded(to, message));
      } else {
        onTransmitted(to, message);
      }
    }
  }

  private boolean isRefused(String host, NodeId peer) {
    return reportsFailures
        && listener(host, peer) == null
        && !network.isCut(process.host(), host)
        && !network.isCut(host, process.host())
        && network.random.nextInt(4) == 0;
  }

  private @Nullable SimTransport listener(String host, NodeId node) {
    SimTransport peer = network.transports.get(host);
    return peer != null && peer.isOpen() && peer.self.equals(node) ? peer : null;
  }

  private void arrive(String host, NodeId to, GroupMessage message) {
    SimTransport peer = listener(host, to);
    if (peer != null) {
      if (passesHandshake(peer)) {
        peer.callers.put(self, process.host());
      }
      peer.process.io.executeNow(() -> peer.ifOpen(raft -> peer.receive(raft, self, message)));
    }
  }

  @Override
  public boolean execute(Runnable task) {
    return hasIoThread && process.io.tryExecute(task);
  }

  @Override
  public void close() {
    inbound = null;
  }
}
