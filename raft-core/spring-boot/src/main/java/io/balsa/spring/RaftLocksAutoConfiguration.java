package io.balsa.spring;

import io.balsa.raft.recipes.ReplicatedLocks;
import io.balsa.spring.RaftAutoConfiguration.StarterObjects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.integration.support.locks.LockRegistry;

/** Offers the locks to Spring Integration and ShedLock, if they are on the class path and have no other provider. */
@AutoConfiguration(after = RaftAutoConfiguration.class)
@ConditionalOnBean(StarterObjects.class)
public class RaftLocksAutoConfiguration {

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockRegistry.class)
  @ConditionalOnMissingBean(LockRegistry.class)
  static class Integration {
    @Bean
    LockRegistry raftLockRegistry(ReplicatedLocks locks) {
      return key -> {
        RaftProperties.require(
            key instanceof String || key instanceof Number || key instanceof UUID,
            "use a String, Number or UUID as the key of a lock, so that all processes agree on its name");
        return locks.get(key.toString());
      };
    }

    @Bean
    @ConditionalOnMissingBean(
        type = "org.springframework.integration.support.leader.LockRegistryLeaderInitiator")
    LeadershipEvents raftLeadershipEvents(
        ReplicatedLocks locks, RaftProperties properties, ApplicationContext context) {
      return new LeadershipEvents(locks, properties, context);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockProvider.class)
  @ConditionalOnMissingBean(LockProvider.class)
  static class ShedLock {
    @Bean
    ExtensibleLockProvider raftLockProvider(
        StarterObjects objects, ReplicatedLocks connected, ConfigurableApplicationContext context) {
      CompletableFuture<Void> closing = new CompletableFuture<>();
      context.addApplicationListener(
          event -> {
            if (event instanceof ContextClosedEvent && context.equals(event.getSource())) {
              closing.complete(null);
            }
          });
      return config -> JobLock.acquire(objects.jobs(), closing, config);
    }
  }
}
