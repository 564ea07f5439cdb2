package io.balsa.raft.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.memory.MemoryNetwork;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The metrics of replicas for Micrometer. */
@Timeout(120)
@Tag("slow")
final class RaftMetersTest {
  private final MemoryNetwork network = new MemoryNetwork();
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

  private RaftServer start(String name, Path dir) {
    RaftServer.Builder builder = MemoryServers.builder(name, "a=a,b=b", network, dir);
    // docs/library/monitoring.md quotes the next line.
    builder.onOpen((group, node) -> new RaftMeters(group, node).bindTo(registry));
    return builder.start();
  }

  @Test
  void replicasReportUnderTheirGroupsNameUntilTheyStop(@TempDir Path dir) {
    try (RaftServer a = start("a", dir);
        RaftServer b = start("b", dir)) {
      a.admin().bootstrap();
      RaftMeters.of(a).bindTo(registry);
      b.locks().acquire("x").join().close();
      a.admin().awaitReady(Duration.ofMinutes(1));

      assertThat(registry.get("balsa.raft.proposals").tag("group", "balsa.locks").timers())
          .anyMatch(timer -> timer.count() > 0);
      assertThat(registry.get("balsa.raft.applied.index").tag("node", "b").gauge().value())
          .isPositive();
      assertThat(registry.get("balsa.raft.follower.lag").tag("peer", "b").gauge().value())
          .isNotNegative();
      assertThat(registry.get("balsa.raft.stopped").gauges()).allMatch(gauge -> gauge.value() == 0);
      assertThat(registry.get("balsa.raft.unhealthy.groups").gauge().value()).isNotNegative();
      assertThat(registry.get("balsa.raft.former.bytes").tag("reason", "outvoted").gauge().value())
          .isZero();
    }
    assertThat(registry.find("balsa.raft.applied.index").gauges()).isEmpty();
  }
}
