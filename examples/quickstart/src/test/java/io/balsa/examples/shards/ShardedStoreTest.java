package io.balsa.examples.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.examples.shards.ShardedStore.Shard;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SimDurableWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.Simulator;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("slow")
class ShardedStoreTest {
  // example:shard-simulation
  @Test
  void shardSurvivesCrashesAndPartitions() {
    var workload =
        SimDurableWorkload.withSessions(
            Shard::new,
            ResultCodec.BYTES,
            (random, unique) -> Shard.command("account" + random.nextInt(5), unique));
    RunScope brief = RunScope.FULL.withFaults(Duration.ofSeconds(2)).withClientsMax(1);
    Simulator.run(1, SimOptions.of(workload).within(brief));
  }

  // example:end

  @Test
  void balancesSurviveARestart(@TempDir Path dir) {
    String seeds = "n1=127.0.0.1:" + FreePorts.take();
    try (RaftServer server = ShardedStore.serve("n1", dir, seeds)) {
      server.admin().bootstrap();
      assertThat(ShardedStore.run("add", seeds, "alice", "5")).isEqualTo("5");
      assertThat(ShardedStore.add(server, "bob", 7)).isEqualTo(7);
      assertThatThrownBy(() -> ShardedStore.add(server, "bob", -8))
          .hasMessageContaining("insufficient funds");
    }
    try (RaftServer server = ShardedStore.serve("n1", dir, seeds)) {
      assertThat(ShardedStore.get(server, "alice")).isEqualTo(5);
      assertThat(ShardedStore.run("get", seeds, "bob")).isEqualTo("7");
    }
  }
}
