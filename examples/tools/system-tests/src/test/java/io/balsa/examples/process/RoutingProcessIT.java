package io.balsa.examples.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.Routing;
import io.balsa.kv.testkit.cluster.ServerProgram;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Members reach each other only through their links. Otherwise, tests would pass because their faults have no effect. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
final class RoutingProcessIT {
  @Test
  void leaderStepsDownWhileItsLinkIsCut() {
    try (Cluster cluster =
        Cluster.of(ServerProgram.balsa()).size(2).routing(Routing.BY_HOST_NAME).start()) {
      cluster.awaitLeader();

      cluster.links().separate(List.of("n1"), List.of("n2"));
      cluster.await(() -> cluster.leader().isEmpty());

      cluster.links().heal();
      assertThat(cluster.awaitLeader().client().put("key", "value").join()).isEqualTo(2);
    }
  }
}
