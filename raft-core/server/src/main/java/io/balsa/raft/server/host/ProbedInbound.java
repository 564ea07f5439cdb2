package io.balsa.raft.server.host;

import io.balsa.raft.lifecycle.QuorumProbe;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Routes incoming messages: those for a damaged replica go to its quorum probe, and the rest to the host. Drops the messages that
 * the {@link Abstentions} block. Thread-safe.
 */
record ProbedInbound(
    Transport.Inbound host,
    Map<Long, QuorumProbe> probes,
    Abstentions abstentions,
    ClusterSecrets secrets)
    implements Transport.Inbound {
  @Override
  public void onMessages(NodeId from, List<GroupMessage> messages) {
    host.onMessages(
        from, probes.isEmpty() && abstentions.isEmpty() ? messages : divert(from, messages));
  }

  private List<GroupMessage> divert(NodeId from, List<GroupMessage> messages) {
    List<GroupMessage> others = new ArrayList<>();
    for (GroupMessage message : messages) {
      QuorumProbe probe = probes.get(message.group().value());
      if (probe != null) {
        probe.onMessages(from, List.of(message));
      } else if (!abstentions.blocks(message)) {
        others.add(message);
      }
    }
    return others;
  }

  @Override
  public HostIdentity identity() {
    return host.identity();
  }

  @Override
  public Bytes clusterSecret() {
    return host.clusterSecret();
  }

  @Override
  public List<Bytes> laterClusterSecrets() {
    return secrets.after(host.clusterSecret());
  }

  @Override
  public void onPeerUnreachable(NodeId peer) {
    host.onPeerUnreachable(peer);
  }

  @Override
  public void onDiscarded(NodeId to, GroupMessage message) {
    host.onDiscarded(to, message);
  }

  @Override
  public List<GroupMessage> messagesToStranger(NodeId node) {
    return host.messagesToStranger(node);
  }
}
