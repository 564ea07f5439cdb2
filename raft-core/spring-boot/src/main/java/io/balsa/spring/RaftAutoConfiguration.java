package io.balsa.spring;

import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.spi.Transport.Network;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

/**
 * Starts a {@link RaftServer}, or connects a {@link RaftClient}, as the {@link RaftProperties} say. Spring closes it after all
 * beans that use it. A bean of the type {@link Network} replaces plain TCP, for example with TLS.
 */
@AutoConfiguration
@EnableConfigurationProperties(RaftProperties.class)
public class RaftAutoConfiguration {
  /** The group of the {@link JobLeases}. It doesn't depend on the class path, because any client may use ShedLock. */
  private static final String JOBS = "job-leases";

  @Bean
  @Lazy(false)
  @ConditionalOnMissingBean(RaftService.class)
  @ConditionalOnExpression("'${balsa.raft.servers:}'.isEmpty()")
  RaftServer raftServer(
      RaftProperties properties,
      ObjectProvider<Network> network,
      List<RaftServerCustomizer> customizers,
      Environment environment) {
    RaftServer.Builder server = properties.server(CloudPlatform.KUBERNETES.isActive(environment));
    network.ifAvailable(server::network);
    customizers.forEach(customizer -> customizer.customize(server));
    return server.start();
  }

  @Bean
  @ConditionalOnMissingBean(RaftService.class)
  RaftClient raftClient(RaftProperties properties, ObjectProvider<Network> network) {
    RaftClient.Builder client = properties.client();
    network.ifAvailable(client::network);
    return client.connect();
  }

  @Bean
  @Order(Ordered.HIGHEST_PRECEDENCE)
  RaftServerCustomizer raftServerDefaults(RaftProperties properties) {
    return server -> server.timeout(properties.timeout()).group(JOBS, JobLeases.hosting());
  }

  @Bean
  RaftHealth raftHealth() {
    return new RaftHealth();
  }

  /**
   * Sets the liveness to {@code BROKEN} when the server fails. This is an {@link ApplicationRunner}, because Spring Boot sets the
   * liveness to {@code CORRECT} before it calls the runners.
   */
  @Bean
  @Order(Ordered.HIGHEST_PRECEDENCE)
  ApplicationRunner raftLiveness(
      RaftService service, RaftHealth health, ApplicationContext context) {
    return arguments -> {
      if (service instanceof RaftServer server) {
        health.onFailure(
            server,
            failure -> AvailabilityChangeEvent.publish(context, failure, LivenessState.BROKEN));
      }
    };
  }

  @Bean
  ReplicatedLocks replicatedLocks(RaftService service, RaftProperties properties) {
    return service.locks().withTtl(properties.lockTtl());
  }

  @Bean
  JobLeases raftJobLeases(RaftService service) {
    return JobLeases.of(service.group(JOBS));
  }

  @Bean
  RaftAdmin raftAdmin(RaftService service) {
    return service.admin();
  }
}
