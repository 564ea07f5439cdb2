package io.balsa.kv.simulator.peer;

import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.proto.admin.PeerObservation;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeNames;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.world.SimConnection;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The connections of one member. It admits and refuses peers by the rules of {@code NettyTransport}. */
final class PeerTransport implements Transport, PeerPort.Connections {
  /** The answer to a connecting peer. */
  sealed interface Handshake {}

  /** @param endpoints those of the members that the accepting host knows */
  record Accepted(Map<NodeId, String> endpoints) implements Handshake {}

  record Refused(boolean isRemoved, List<GroupMessage> messages) implements Handshake {}

  final PeerPorts ports;
  final SimProcess process;
  final NodeId self;
  private final ServerConfig config;
  private final long clusterId;
  private final NodeNames names;
  private final UnknownPeerHandler unknownPeers;
  private final Map<NodeId, PeerLink> peers = new TreeMap<>();
  private final Map<NodeId, SimConnection> admitted = new TreeMap<>();
  private final Map<NodeId, SimProcess> callers = new TreeMap<>();
  private final Map<NodeId, String> endpoints = new TreeMap<>();
  private final Map<NodeId, Map<NodeId, String>> endpointsFromPeers = new TreeMap<>();
  private @Nullable Inbound inbound;
  private @Nullable Function<Bytes, CompletableFuture<Bytes>> handler;

  PeerTransport(
      PeerPorts ports,
      SimProcess process,
      ServerConfig config,
      NodeId self,
      long clusterId,
      NodeNames names,
      UnknownPeerHandler unknownPeers) {
    this.ports = ports;
    this.process = process;
    this.config = config;
    this.self = self;
    this.names = names;
    this.clusterId = clusterId;
    this.unknownPeers = unknownPeers;
  }

  boolean isOpen() {
    return inbound != null && process.isAlive();
  }

  /** Calls Raft if the transport is open. */
  void deliver(Consumer<Inbound> call) {
    if (inbound != null) {
      call.accept(inbound);
    }
  }

  // Inbound connections.

  Handshake accept(PeerTransport caller, NodeId receiver, SimConnection connection) {
    if (inbound != null
        && (caller.clusterId != clusterId
            || (caller.cluster() != HostIdentity.NO_CLUSTER && caller.cluster() != cluster()))) {
      String endpoint = caller.endpoints.getOrDefault(caller.self, "");
      unknownPeers.onForeignCall(
          new UnknownPeerHandler.ForeignCall(
              caller.self, receiver, caller.clusterId, caller.cluster(), endpoint));
    }
    if (inbound == null
        || caller.clusterId != clusterId
        || HostIdentity.areForeign(caller.cluster(), cluster())
        || !receiver.equals(self)) {
      return new Refused(false, List.of());
    }
    NodeId node = caller.self;
    String claimed = caller.endpoints.get(node);
    PeerLink peer = peers.containsKey(node) ? peers.get(node) : introduce(node, claimed);
    if (peer == null) {
      process.world().reached("peer refused");
      return new Refused(unknownPeers.wasRemoved(node), inbound.messagesToStranger(node));
    }
    Optional.ofNullable(admitted.put(node, connection)).ifPresent(SimConnection::reset);
    callers.put(node, caller.process);
    peer.onPeerConnected(claimed);
    return new Accepted(new TreeMap<>(endpoints));
  }

  private long cluster() {
    return inbound == null ? HostIdentity.NO_CLUSTER : inbound.identity().cluster();
  }

  /** Makes an unknown node a peer if another peer knows it, or if the member admits it. */
  private @Nullable PeerLink introduce(NodeId node, @Nullable String claimed) {
    if (node.equals(self) || unknownPeers.wasRemoved(node)) {
      return null;
    }

    for (Map<NodeId, String> known : endpointsFromPeers.values()) {
      if (known.containsKey(node)) {
        process.world().reached("peer introduced by another");
        return connect(node, known.get(node));
      }
    }
    if (claimed == null || !unknownPeers.admits(node, /* isOfThisCluster= */ false)) {
      return null;
    }
    process.world().reached("unknown peer admitted");
    PeerLink peer = connect(node, claimed);
    peer.setRetained(false);
    return peer;
  }

  void onHandshake(NodeId peer, Handshake answer) {
    if (answer instanceof Accepted accepted) {
      endpointsFromPeers.put(peer, accepted.endpoints());
    } else if (answer instanceof Refused refused) {
      if (!refused.messages().isEmpty()) {
        deliver(raft -> raft.onMessages(peer, refused.messages()));
      }
      if (refused.isRemoved()) {
        unknownPeers.onRemoved(peer);
      }
    }
  }

  void onMessages(NodeId from, List<GroupMessage> messages) {
    if (inbound != null && admitted.containsKey(from)) {
      inbound.onMessages(from, messages);
    }
  }

  CompletableFuture<Bytes> onRequest(NodeId from, Bytes request) {
    return handler != null && admitted.containsKey(from)
        ? handler.apply(request)
        : CompletableFuture.failedFuture(new IOException("the peer handles no requests"));
  }

  CompletableFuture<Bytes> answer(Bytes question) {
    return isOpen()
        ? unknownPeers.answer(question)
        : CompletableFuture.failedFuture(new IOException("connection reset"));
  }

  // Transport.

  @Override
  public void start(Inbound receiver) {
    int port = HostAndPort.of(config.urls().listenPeer().get(0)).port();
    ports.listen(new HostAndPort(process.host(), port), this);
    inbound = receiver;
    peers.values().forEach(PeerLink::open);
    Duration tick = config.peerLivenessTimeout().dividedBy(PeerLink.SILENT_TICKS_MAX);
    process.io().repeat(tick, () -> List.copyOf(peers.values()).forEach(PeerLink::checkLiveness));
  }

  @Override
  public void setEndpoint(NodeId peer, String endpoint) {
    String before = endpoints.put(peer, endpoint);
    if (!peer.equals(self)) {
      var _ = connect(peer, endpoint);
    } else if (before != null && !before.equals(endpoint)) {
      peers.forEach((node, link) -> {
        SimConnection from = admitted.get(node);
        if (from == null || !from.isOpen()) {
          link.repeatHandshake();
        }
      });
    }
  }

  private PeerLink connect(NodeId node, String endpoint) {
    PeerLink peer = peers.get(node);
    if (peer == null) {
      peer = new PeerLink(this, node, endpoint);
      peers.put(node, peer);
      peer.open();
    } else {
      peer.moveTo(endpoint);
    }
    return peer;
  }

  @Override
  public void retainPeer(NodeId peer) {
    link(peer).ifPresent(link -> link.setRetained(true));
  }

  @Override
  public void releasePeer(NodeId peer) {
    link(peer).ifPresent(link -> link.setRetained(false));
  }

  @Override
  public void send(NodeId to, List<GroupMessage> messages) {
    PeerLink link = peers.get(to);
    if (link != null && isOpen() && !messages.isEmpty()) {
      link.send(List.copyOf(messages));
    }
  }

  @Override
  public boolean execute(Runnable task) {
    return isOpen() && process.io().tryExecute(task);
  }

  @Override
  public void close() {
    inbound = null;
    List.copyOf(peers.keySet()).forEach(this::remove);
  }

  // Connections.

  @Override
  public Transport transport() {
    return this;
  }

  @Override
  public CompletableFuture<Bytes> request(NodeId member, Bytes request, Duration timeout) {
    PeerLink link = peers.get(member);
    return link != null && isOpen()
        ? link.request(request, timeout)
        : CompletableFuture.failedFuture(PeerLink.noResponse("not a peer", false));
  }

  @Override
  public void serve(Function<Bytes, CompletableFuture<Bytes>> requests) {
    handler = requests;
  }

  @Override
  public PeerObservation observe(NodeId member) {
    SimConnection from = admitted.get(member);
    SimProcess caller = callers.get(member);
    // Simulates the pings of the TCP transport, which closes an inbound connection when they stop.
    boolean isHeard =
        from != null
            && from.isOpen()
            && caller != null
            && caller.isAlive()
            && !caller.isPaused()
            && !ports.isSilent(process.host(), caller.host());
    return link(member)
        .map(PeerLink::observe)
        .orElseGet(PeerObservation::newBuilder)
        .setInbound(isHeard)
        .build();
  }

  @Override
  public NodeNames names() {
    return names;
  }

  @Override
  public void remove(NodeId member) {
    endpoints.remove(member);
    endpointsFromPeers.remove(member);
    endpointsFromPeers.values().forEach(known -> known.remove(member));
    Optional.ofNullable(peers.remove(member)).ifPresent(PeerLink::close);
    Optional.ofNullable(admitted.remove(member)).ifPresent(SimConnection::reset);
  }

  private Optional<PeerLink> link(NodeId peer) {
    return Optional.ofNullable(peers.get(peer));
  }
}
