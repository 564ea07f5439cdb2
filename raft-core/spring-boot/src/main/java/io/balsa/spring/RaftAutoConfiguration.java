package io.balsa.spring;

import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.NettyTransportBuilder;
import java.util.Map;
import java.util.Set;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/**
 * Starts a {@link RaftNode} for the application's {@link StateMachine}.
 *
 * <p>Beans of the types {@link Transport}, {@link LogStore}, {@link SnapshotStore} and {@link RaftConfig} replace the
 * defaults, for example to encrypt connections.
 */
@AutoConfiguration
@ConditionalOnSingleCandidate(StateMachine.class)
@EnableConfigurationProperties(RaftProperties.class)
public class RaftAutoConfiguration {

  /** Starts the node. Spring closes it after all beans that use it. */
  @Bean(destroyMethod = "close")
  @ConditionalOnMissingBean
  <R> RaftNode<R> raftNode(
      RaftProperties properties,
      StateMachine<R> stateMachine,
      ObjectProvider<RaftConfig> config,
      ObjectProvider<Transport> transport,
      ObjectProvider<LogStore> logStore,
      ObjectProvider<SnapshotStore> snapshotStore) {
    NodeId self = properties.self();
    return RaftNode.builder(self, stateMachine)
        .initialVoters(properties.joinExisting() ? Set.of() : properties.members())
        .config(config.getIfAvailable(() -> RaftConfig.DEFAULT))
        .transport(transport.getIfAvailable(() -> transport(self, properties.peers())))
        .logStore(
            logStore.getIfAvailable(() -> FileLogStore.at(properties.dataDir().resolve("log"))))
        .snapshotStore(
            snapshotStore.getIfAvailable(
                () -> FileSnapshotStore.at(properties.dataDir().resolve("snapshots"))))
        .start();
  }

  private static Transport transport(NodeId self, Map<String, String> peers) {
    NettyTransportBuilder transport = NettyTransport.builder(self);
    peers.forEach((id, endpoint) -> transport.peer(NodeId.of(id), endpoint));
    return transport.build();
  }
}
