package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.Coverage;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimulationBatch;
import java.time.Duration;
import java.util.SortedMap;
import org.junit.jupiter.api.Test;

/** Simulates clusters of the store in virtual time with injected faults. */
final class SimulatedKvTest {
  private static final int SEEDS = 20;
  private static final SimOptions<SimulatedKv> OPTIONS =
      SimOptions.of(SimulatedKv.SUBJECT).withFaults(Duration.ofSeconds(10));

  @Test
  void freshSeedsPass() {
    SimulationBatch.runFresh(SEEDS, OPTIONS);
  }

  @Test
  void firstSeedsReachWritesReadsAndSnapshots() {
    SortedMap<Coverage, Long> reached = SimulationBatch.runFixed(SEEDS / 2, OPTIONS).reached();
    assertThat(reached)
        .containsKeys(Coverage.WRITE_COMMITTED, Coverage.READ_SERVED, Coverage.SNAPSHOT_INSTALLED);
  }
}
