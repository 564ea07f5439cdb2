package io.balsa.spring;

import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.pods.PodMembership;
import io.balsa.raft.pods.StatefulSet;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.transport.netty.NettyDialer;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.NettyTransportBuilder;
import io.balsa.raft.transport.netty.PeerIdentity;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.springframework.beans.factory.BeanFactory;

/** Creates a node or a client from the properties and the application's beans. */
record NodeFactory(RaftProperties properties, BeanFactory beans) {

  RaftClient connect() {
    return RaftClient.connect(dialer(), properties.servers());
  }

  <R> RaftNode<R> start(StateMachine<R> stateMachine) {
    NodeId self = NodeId.of(properties.nodeId());
    RaftConfig config = bean(RaftConfig.class).orElse(RaftConfig.DEFAULT);
    RaftProperties.require(
        pods().isEmpty() || config.bootstrapQuorum() != RaftConfig.BootstrapQuorum.MAJORITY,
        "don't use BootstrapQuorum.MAJORITY in a StatefulSet: pods with lost volumes could form a second group");
    RaftProperties.require(
        !properties.serveClients() || stateMachine instanceof ReplicatedObjects,
        "balsa.raft.serve-clients needs ReplicatedObjects as the state machine");
    Map<NodeId, String> peers = new TreeMap<>();
    properties.peers().forEach((id, endpoint) -> peers.put(NodeId.of(id), endpoint));
    Membership initial =
        pods().map(StatefulSet::initialMembership).orElse(Membership.ofVoters(peers.keySet()));
    peers.putAll(initial.endpoints());
    pods().ifPresent(pods -> peers.put(self, pods.endpoint(self)));
    Path dir = properties.dataDir();
    RaftNode<R> node =
        RaftNode.builder(self, stateMachine)
            .initialMembership(properties.joinExisting() ? Membership.NONE : initial)
            .config(config)
            .transport(bean(Transport.class).orElseGet(() -> transport(self, peers)))
            .logStore(bean(LogStore.class).orElseGet(() -> FileLogStore.at(dir.resolve("log"))))
            .snapshotStore(
                bean(SnapshotStore.class)
                    .orElseGet(() -> FileSnapshotStore.at(dir.resolve("snapshots"))))
            .start();
    try {
      serve(node, stateMachine);
    } catch (RuntimeException e) {
      node.close();
      throw e;
    }
    return node;
  }

  @SuppressWarnings("unchecked") // The state machine determines the type of its node.
  private void serve(RaftNode<?> node, StateMachine<?> stateMachine) {
    if (stateMachine instanceof ReplicatedObjects objects) {
      var unused = objects.connect((RaftNode<SessionResult<Bytes>>) node);
    }
    RaftProperties.Pods set = properties.statefulSet();
    if (set == null && !properties.serveClients()) {
      return;
    }
    ClientService service = ClientService.on(node.transport());
    if (properties.serveClients()) {
      ((ReplicatedObjects) stateMachine).serve(service);
    }
    if (set != null) {
      PodMembership.start(node, pods().orElseThrow(), service, dialer(), set.removeAfter());
    }
  }

  private Optional<StatefulSet> pods() {
    return Optional.ofNullable(properties.statefulSet())
        .map(
            set ->
                StatefulSet.of(NodeId.of(properties.nodeId()), "." + set.service(), set.voters()));
  }

  private Transport transport(NodeId self, Map<NodeId, String> peers) {
    NettyTransportBuilder transport =
        NettyTransport.builder(self).clusterId(properties.clusterId());
    peers.forEach(transport::peer);
    bean(TlsContexts.class).ifPresent(transport::tls);
    bean(PeerIdentity.class).ifPresent(transport::peerIdentity);
    return transport.build();
  }

  private Transport.Dialer dialer() {
    Optional<Transport.Dialer> own = bean(Transport.Dialer.class);
    RaftProperties.require(
        own.isPresent() || bean(Transport.class).isEmpty(),
        "define a Transport.Dialer bean that matches the Transport bean");
    return own.orElseGet(() -> new NettyDialer(properties.clusterId(), bean(TlsContexts.class)));
  }

  private <T> Optional<T> bean(Class<T> type) {
    return Optional.ofNullable(beans.getBeanProvider(type).getIfAvailable());
  }
}
