package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.spi.Transport;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;

/** The pods of a StatefulSet, each in an application context. */
@Timeout(120)
@Tag("slow")
final class StarterTest {
  @TempDir Path directory;
  private final MemoryNetwork network = new MemoryNetwork();

  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class Application {}

  /** Resolves {@code app-0.pods:2380} to the host {@code app-0}. */
  private record Dns(MemoryNetwork network) implements Transport.Network {
    @Override
    public Transport transport(NodeId self, String endpoint) {
      assertThat(endpoint).isEqualTo(self + ".pods:2380");
      return network.transport(self);
    }

    @Override
    public Transport.Dialer dialer() {
      Transport.Dialer dialer = network.dialer();
      return (endpoint, request, timeout) ->
          dialer.request(endpoint.replace(".pods:2380", ""), request, timeout);
    }
  }

  @Test
  void firstPodsWaitForTheBootstrapAndFurtherPodsUseThem() throws Exception {
    try (var host = start("app-0");
        var further = start("app-1");
        var job = RaftClient.builder("app-0.pods:2380").network(new Dns(network)).connect()) {
      assertThat(health(host)).startsWith("OUT_OF_SERVICE").contains("bootstrap");

      job.admin().bootstrap();
      job.admin().awaitReady(Duration.ofMinutes(1));
      assertThat(job.admin().status().hosts())
          .extracting(ClusterStatus.Host::name)
          .containsExactly("app-0");
      LifecycleStarterTest.await(
          () -> health(host).startsWith("UP") && health(further).startsWith("UP"));
      assertThat(further.getBean(ReplicatedLocks.class).acquire("x").join().token()).isPositive();
      assertThat(metric(host, "balsa.raft.leader")).isEqualTo(1);
    }
  }

  private ConfigurableApplicationContext start(String pod) {
    return new SpringApplicationBuilder(Application.class)
        .web(WebApplicationType.NONE)
        .initializers(
            context -> context.getBeanFactory().registerSingleton("network", new Dns(network)))
        .run(
            "--spring.main.cloud-platform=none",
            "--balsa.raft.name=" + pod,
            "--balsa.raft.stateful-set.service=pods:2380",
            "--balsa.raft.stateful-set.hosts=1",
            "--balsa.raft.administrators=*",
            "--balsa.raft.data-dir=" + directory.resolve(pod));
  }

  private static double metric(ConfigurableApplicationContext context, String name) {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    context.getBean("raftMetrics", MeterBinder.class).bindTo(registry);
    return registry.get(name).tag("group", "balsa.locks").gauge().value();
  }

  private static String health(ConfigurableApplicationContext context) {
    return String.valueOf(context.getBean("raftHealthIndicator", HealthIndicator.class).health());
  }
}
