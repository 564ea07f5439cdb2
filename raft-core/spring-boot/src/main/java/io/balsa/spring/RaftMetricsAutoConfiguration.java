package io.balsa.spring;

import io.balsa.raft.RaftNode;
import io.balsa.raft.recipes.RaftMeters;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Registers the metrics {@code balsa.raft.*}. */
@AutoConfiguration(after = RaftAutoConfiguration.class)
@ConditionalOnClass(MeterBinder.class)
@ConditionalOnBean(RaftNode.class)
public class RaftMetricsAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  RaftMeters raftMetrics(RaftNode<?> node) {
    return new RaftMeters(node);
  }
}
