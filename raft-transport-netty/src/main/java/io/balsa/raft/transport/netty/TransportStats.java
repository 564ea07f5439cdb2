package io.balsa.raft.transport.netty;

import io.balsa.raft.model.MayGrow;
import io.balsa.raft.model.NodeId;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Counters of a transport since its creation. Immutable.
 *
 * @param messagesToUnknownPeers messages dropped because the receiver isn't a peer
 * @param connectionsRefused inbound connections that failed the handshake, or that were closed because of too many
 *     concurrent handshakes
 */
@MayGrow
public record TransportStats(
    SortedMap<NodeId, PeerStats> peers, long messagesToUnknownPeers, long connectionsRefused) {
  public TransportStats {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
  }

  /** Returns the peer's counters, or empty if the node isn't a peer. */
  public Optional<PeerStats> peer(NodeId id) {
    return Optional.ofNullable(peers.get(id));
  }
}
