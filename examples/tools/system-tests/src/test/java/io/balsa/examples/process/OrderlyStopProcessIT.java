package io.balsa.examples.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Graceful shutdown with SIGTERM. */
@Tag("slow")
class OrderlyStopProcessIT {

  @Test
  void stoppedLeaderExitsWithZeroAndClusterContinues() {
    try (Cluster cluster = Cluster.of(ServerProgram.balsa()).start()) {
      ClusterMember leader = cluster.awaitLeader();
      leader.client().put("before", "1").join();

      leader.stop();

      assertThat(leader.exitCode()).as("%s", cluster.logs()).contains(0);
      ClusterMember other = cluster.awaitLeader();
      other.client().put("after", "2").join();
      leader.start();
      leader.awaitRevision(1);
      StoreClient restarted = leader.client();
      assertThat(restarted.get("before").join()).isPresent();
      assertThat(restarted.get("after").join()).isPresent();
    }
  }
}
