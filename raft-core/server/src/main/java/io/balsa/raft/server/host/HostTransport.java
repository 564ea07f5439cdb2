package io.balsa.raft.server.host;

import io.balsa.raft.lifecycle.QuorumProbe;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.divergence.DivergenceChecks;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.ClientHandler;
import io.balsa.raft.spi.Transport.Inbound;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * The transport as Raft sees it: the address book filters its endpoints, a {@link QuorumProbe} receives the messages for a
 * damaged replica, and diverged replicas send no snapshots. Thread-safe.
 *
 * @param probes by group; {@link Replicas} adds and removes them
 */
record HostTransport(
    Transport transport,
    AddressBook addresses,
    Map<Long, QuorumProbe> probes,
    Abstentions abstentions,
    DivergenceChecks checks,
    GroupLabels names,
    ClusterSecrets secrets)
    implements Transport {
  @Override
  public void setEndpoint(NodeId peer, String endpoint) {
    addresses.onMembership(peer, endpoint);
  }

  @Override
  public void start(Inbound inbound) {
    transport.start(new ProbedInbound(inbound, probes, abstentions, secrets));
  }

  @Override
  public void checkEndpoint(String endpoint) {
    transport.checkEndpoint(endpoint);
  }

  @Override
  public void retainPeer(NodeId peer) {
    transport.retainPeer(peer);
  }

  @Override
  public void releasePeer(NodeId peer) {
    transport.releasePeer(peer);
  }

  @Override
  public void serveClients(ClientHandler handler) {
    transport.serveClients(handler);
  }

  @Override
  public OptionalInt messageBytesMax() {
    return transport.messageBytesMax();
  }

  @Override
  public void send(NodeId to, List<GroupMessage> messages) {
    List<GroupMessage> allowed = checks.withoutDivergedState(messages);
    if (!allowed.isEmpty()) {
      transport.send(to, allowed);
    }
  }

  @Override
  public boolean execute(Runnable task) {
    return transport.execute(task);
  }

  @Override
  public void close() {
    checks.close();
    transport.close();
  }
}
