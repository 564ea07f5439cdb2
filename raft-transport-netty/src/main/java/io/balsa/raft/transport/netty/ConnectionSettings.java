package io.balsa.raft.transport.netty;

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
}
