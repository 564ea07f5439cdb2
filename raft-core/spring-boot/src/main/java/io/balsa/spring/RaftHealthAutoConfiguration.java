package io.balsa.spring;

import io.balsa.raft.server.RaftServer;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Adds the server to Actuator's health: up, out of service while it isn't ready, or down after a failure. Spring Boot 4
 * moved the health classes to other packages, so there is a configuration for each version.
 */
@AutoConfiguration(after = RaftAutoConfiguration.class)
@ConditionalOnBean(RaftServer.class)
public class RaftHealthAutoConfiguration {

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
  @ConditionalOnEnabledHealthIndicator("raft")
  static class Boot3 {
    @Bean
    org.springframework.boot.actuate.health.HealthIndicator raftHealthIndicator(
        RaftServer server, RaftHealth health) {
      return () -> {
        RaftHealth.Report report = health.check(server);
        return org.springframework.boot.actuate.health.Health.status(report.status())
            .withDetails(report.details())
            .build();
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
  @org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator(
      "raft")
  static class Boot4 {
    @Bean
    org.springframework.boot.health.contributor.HealthIndicator raftHealthIndicator(
        RaftServer server, RaftHealth health) {
      return () -> {
        RaftHealth.Report report = health.check(server);
        return org.springframework.boot.health.contributor.Health.status(report.status())
            .withDetails(report.details())
            .build();
      };
    }
  }
}
