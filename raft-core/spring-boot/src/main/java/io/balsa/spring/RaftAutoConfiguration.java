package io.balsa.spring;

import io.balsa.raft.RaftNode;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.recipes.JobLeases;
import io.balsa.raft.recipes.ReplicatedCounter;
import io.balsa.raft.recipes.ReplicatedLocks;
import io.balsa.raft.recipes.ReplicatedMap;
import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import java.util.List;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Starts a {@link RaftNode} for the application's {@link StateMachine}, or connects a {@link RaftClient}. The default state
 * machine is {@link ReplicatedObjects}, to which the starter adds {@link ReplicatedLocks}.
 *
 * <p>Beans of the types {@link Transport}, {@link Transport.Dialer}, {@link LogStore}, {@link SnapshotStore} and
 * {@link RaftConfig} replace the defaults. Beans of the types {@code TlsContexts} and {@code PeerIdentity} enable TLS.
 */
@AutoConfiguration
@ConditionalOnMissingBean(RaftNode.class)
@EnableConfigurationProperties(RaftProperties.class)
public class RaftAutoConfiguration {

  /** The starter's objects. They don't depend on the class path, because all processes must have the same. */
  record StarterObjects(ReplicatedLocks locks, JobLeases jobs) {}

  @Bean
  @ConditionalOnMissingBean(StateMachine.class)
  ReplicatedObjects replicatedObjects() {
    return new ReplicatedObjects();
  }

  /** Depends on the application's objects, so that they are added before the node or the client starts. */
  @Bean
  @ConditionalOnBean(ReplicatedObjects.class)
  StarterObjects raftStarterObjects(
      ReplicatedObjects objects,
      RaftProperties properties,
      List<ReplicatedObject<?>> own,
      List<ReplicatedMap<?, ?>> maps,
      List<ReplicatedCounter> counters) {
    return new StarterObjects(
        objects.addLocks("balsa-locks", properties.lockTtl()), objects.addJobLeases("balsa-jobs"));
  }

  /** Starts the node, after the objects were added. Spring closes it after all beans that use it. */
  @Bean
  @Lazy(false)
  @ConditionalOnExpression("'${balsa.raft.servers:}'.isEmpty()")
  <R> RaftNode<R> raftNode(
      RaftProperties properties,
      StateMachine<R> stateMachine,
      List<StarterObjects> added,
      ApplicationContext context) {
    return new NodeFactory(properties, context).start(stateMachine);
  }

  /** A runner, because Spring Boot sets the liveness to {@code CORRECT} before it calls them. */
  @Bean
  @Order(Ordered.HIGHEST_PRECEDENCE)
  @ConditionalOnBean(RaftNode.class)
  ApplicationRunner raftLiveness(RaftNode<?> node, ApplicationContext context) {
    return arguments ->
        node.onFailure(
            failure -> AvailabilityChangeEvent.publish(context, failure, LivenessState.BROKEN));
  }

  @Bean
  @ConditionalOnMissingBean({RaftNode.class, RaftClient.class})
  RaftClient raftClient(RaftProperties properties, BeanFactory beans) {
    return new NodeFactory(properties, beans).connect();
  }

  /** Connects the objects of a client, and releases their locks before the client is closed. */
  @Bean
  @Lazy(false)
  @ConditionalOnMissingBean(RaftNode.class)
  ClientConnection raftClientConnection(
      ReplicatedObjects objects, StarterObjects added, RaftClient client) {
    var unused = objects.connect(client);
    return objects::close;
  }

  interface ClientConnection extends AutoCloseable {
    @Override
    void close();
  }

  /** Depends on the node or client, so that the locks work for as long as the beans that use them exist. */
  @Bean(destroyMethod = "")
  @ConditionalOnBean(ReplicatedObjects.class)
  ReplicatedLocks replicatedLocks(
      StarterObjects objects, List<RaftNode<?>> node, List<ClientConnection> client) {
    return objects.locks();
  }

  /** Depends on the locks, and so on their node or client. */
  @Bean
  @ConditionalOnBean(ReplicatedObjects.class)
  JobLeases raftJobLeases(StarterObjects objects, ReplicatedLocks connected) {
    return objects.jobs();
  }
}
