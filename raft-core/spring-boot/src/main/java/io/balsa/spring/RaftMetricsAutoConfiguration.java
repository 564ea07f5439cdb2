package io.balsa.spring;

import io.balsa.raft.server.RaftMeters;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/** Registers the metrics {@code balsa.raft.*} of the server and of each replica. */
@AutoConfiguration(after = RaftAutoConfiguration.class)
@ConditionalOnClass(MeterBinder.class)
public class RaftMetricsAutoConfiguration {

  @Bean
  ReplicaMeters raftMetrics() {
    return new ReplicaMeters();
  }

  @Bean
  ApplicationRunner raftServerMetrics(ObjectProvider<RaftService> service, ReplicaMeters replicas) {
    return arguments -> {
      if (service.getIfUnique() instanceof RaftServer server) {
        RaftMeters.of(server).bindTo(replicas.meters);
      }
    };
  }

  /** Collects the replicas' meters in a registry of its own, because replicas can open before the application's registry exists. */
  static final class ReplicaMeters implements MeterBinder, RaftServerCustomizer {
    private final CompositeMeterRegistry meters = new CompositeMeterRegistry();

    @Override
    public void customize(RaftServer.Builder server) {
      server.onOpen((group, node) -> new RaftMeters(group, node).bindTo(meters));
    }

    @Override
    public void bindTo(MeterRegistry registry) {
      meters.add(registry);
    }
  }
}
