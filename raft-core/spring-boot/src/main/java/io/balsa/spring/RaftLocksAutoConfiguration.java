package io.balsa.spring;

import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.ReplicatedLocks;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.integration.support.locks.LockRegistry;

/** Offers the locks to Spring Integration and ShedLock, if they are on the class path and have no other provider. */
@AutoConfiguration(after = RaftAutoConfiguration.class)
public class RaftLocksAutoConfiguration {
  private static final String DISTRIBUTED_LOCK =
      "org.springframework.integration.support.locks.DistributedLock";

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockRegistry.class)
  @ConditionalOnMissingClass(DISTRIBUTED_LOCK)
  @ConditionalOnMissingBean(LockRegistry.class)
  static class Integration6 {
    @Bean
    RaftLockRegistry raftLockRegistry(ReplicatedLocks locks) {
      return new RaftLockRegistry(locks);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = DISTRIBUTED_LOCK)
  @ConditionalOnMissingBean(LockRegistry.class)
  static class Integration7 {
    @Bean
    RaftDistributedLockRegistry raftLockRegistry(ReplicatedLocks locks) {
      return new RaftDistributedLockRegistry(locks);
    }
  }

  @Order(0) // before the registries, so that only the application's own counts
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockRegistry.class)
  @ConditionalOnMissingBean(LockRegistry.class)
  static class Leadership {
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
    RaftLockProvider raftLockProvider(JobLeases leases, ConfigurableApplicationContext context) {
      return new RaftLockProvider(leases, context);
    }
  }
}
