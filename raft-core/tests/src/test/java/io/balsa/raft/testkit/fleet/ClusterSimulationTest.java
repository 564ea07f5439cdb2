package io.balsa.raft.testkit.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A few seeds of {@code examples/tools/run simulate --cluster}. */
@Tag("slow")
final class ClusterSimulationTest {
  private final SeedRunner runner = new ClusterSeeds();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 63, 74, 87})
  void seedPasses(long seed) {
    assertThat(runner.run(seed, RunScope.FULL).map(SeedRunner.Finding::story)).isEmpty();
  }

  @Test
  void seedRepeatsItsEvents() {
    RunScope brief = RunScope.FULL.withFaults(Duration.ofSeconds(5));
    assertThat(runner.run(5, brief, SeedRunner.Tracing.NONE))
        .isEqualTo(runner.run(5, brief, SeedRunner.Tracing.NONE));
  }
}
