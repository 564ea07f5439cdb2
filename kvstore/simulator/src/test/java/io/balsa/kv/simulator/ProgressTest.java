package io.balsa.kv.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.simulator.oracle.LivenessOracle;
import io.balsa.kv.simulator.progress.ProgressWorkload;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class ProgressTest {
  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 4, 19})
  void clientsAreServedThroughEachHardship(long seed) {
    try (World world = new World(seed)) {
      StoreRun run = new StoreRun(world, RunScope.FULL.withFaults(Duration.ZERO));
      run.add(new LivenessOracle(run));
      run.add(ProgressWorkload.withSlowDisks(run));
      run.add(ProgressWorkload.withLateFollowers(run));
      run.add(ProgressWorkload.withOverload(run));
      run.execute();
      assertThat(world.reached())
          .containsKeys(
              "progress with slow disks", "progress with late followers", "progress with overload");
    }
  }
}
