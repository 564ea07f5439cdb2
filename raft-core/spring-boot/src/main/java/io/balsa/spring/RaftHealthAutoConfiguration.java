package io.balsa.spring;

import io.balsa.raft.RaftNode;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Adds the node to Actuator's health: up, out of service without a leader, or down if it has stopped. Spring Boot 4
 * moved the health classes to other packages, so there is a configuration for each version.
 */
@AutoConfiguration(after = RaftAutoConfiguration.class)
@ConditionalOnBean(RaftNode.class)
public class RaftHealthAutoConfiguration {

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
  @ConditionalOnEnabledHealthIndicator("raft")
  static class Boot3 {
    @Bean
    org.springframework.boot.actuate.health.HealthIndicator raftHealthIndicator(RaftNode<?> node) {
      var check = RaftHealth.of(node);
      return () -> {
        RaftHealth health = check.get();
        return org.springframework.boot.actuate.health.Health.status(health.status())
            .withDetails(health.details())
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
        RaftNode<?> node) {
      var check = RaftHealth.of(node);
      return () -> {
        RaftHealth health = check.get();
        return org.springframework.boot.health.contributor.Health.status(health.status())
            .withDetails(health.details())
            .build();
      };
    }
  }
}
