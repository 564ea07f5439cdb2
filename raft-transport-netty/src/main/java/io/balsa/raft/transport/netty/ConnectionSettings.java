package io.balsa.raft.transport.netty;

import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;

/** Components that all connections of a transport share. Immutable and thread-safe. */
record ConnectionSettings(
    NettyTransportConfig config,
    Handshake handshake,
    SocketTypes sockets,
    AddressLookup addresses,
    InboundDelivery deliveries,
    UnknownPeerHandler unknownPeers,
    ConnectionSecurity security,
    MemberEndpoints endpoints,
    CompressionBudget compressionBudget) {

  static ConnectionSettings of(
      NettyTransportConfig config,
      SocketTypes sockets,
      HostResolver resolver,
      UnknownPeerHandler unknownPeers,
      ConnectionSecurity security) {
    InboundDelivery deliveries = new InboundDelivery();
    return new ConnectionSettings(
        config,
        new Handshake(config.self(), config.clusterId(), deliveries::cluster),
        sockets,
        new AddressLookup("balsa-lookup-" + config.self(), resolver),
        deliveries,
        unknownPeers,
        security,
        new MemberEndpoints(),
        new CompressionBudget(System.nanoTime()));
  }

  /**
   * Returns whether this host may call a peer at an endpoint that a caller has announced. A blank host joins the cluster of any peer
   * that it reaches, and without a configured cluster id, the handshake can't keep another installation out. Such a host therefore
   * needs a peer that it has reached to confirm the endpoint.
   */
  boolean isCredible(NodeId peer, String claimedEndpoint) {
    return deliveries.cluster() != HostIdentity.NO_CLUSTER
        || config.clusterId() != 0
        || endpoints.isListedByPeer(peer, claimedEndpoint);
  }
}
