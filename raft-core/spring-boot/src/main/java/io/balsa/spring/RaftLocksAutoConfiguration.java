package io.balsa.spring;

import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.ReplicatedLocks;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.LockRegistry;

/** Offers the locks to Spring Integration and ShedLock, if they are on the class path and have no other provider. */
@AutoConfiguration(after = RaftAutoConfiguration.class)
public class RaftLocksAutoConfiguration {

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockRegistry.class)
  @ConditionalOnMissingBean(LockRegistry.class)
  static class Integration {
    @Bean
    RaftDistributedLockRegistry raftLockRegistry(ReplicatedLocks locks) {
      return new RaftDistributedLockRegistry(locks);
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
    RaftLockProvider raftLockProvider(JobLeases leases, ConfigurableApplicationContext context) {
      return new RaftLockProvider(leases, context);
    }
  }
}
