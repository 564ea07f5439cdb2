package io.balsa.spring;

import io.balsa.raft.server.RaftServer;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** Adds the server to Actuator's health: up, out of service while it isn't ready, or down after a failure. */
@AutoConfiguration(after = RaftAutoConfiguration.class)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnBean(RaftServer.class)
public class RaftHealthAutoConfiguration {

  @Bean
  @ConditionalOnEnabledHealthIndicator("raft")
  HealthIndicator raftHealthIndicator(RaftServer server, RaftHealth health) {
    return () ->
        health
            .failure()
            .map(failure -> Health.down().withDetail("error", String.valueOf(failure.getMessage())))
            .orElseGet(() -> readiness(server))
            .build();
  }

  private static Health.Builder readiness(RaftServer server) {
    return server
        .whyNotReady()
        .map(reason -> Health.outOfService().withDetail("reason", reason))
        .orElseGet(Health::up)
        .withDetail("unhealthyGroups", server.unhealthyGroups());
  }
}
