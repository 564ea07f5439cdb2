package io.balsa.raft.testkit.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A few seeds of {@code examples/tools/run simulate --workload careless}. */
@Tag("slow")
final class CarelessSimulationTest {
  private final SeedRunner runner = new CarelessSeeds();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  void seedPasses(long seed) {
    assertThat(runner.run(seed, RunScope.FULL).map(SeedRunner.Finding::story)).isEmpty();
  }

  @Test
  void seedRepeatsItsEvents() {
    assertThat(runner.run(7, RunScope.FULL, SeedRunner.Tracing.NONE))
        .isEqualTo(runner.run(7, RunScope.FULL, SeedRunner.Tracing.NONE));
  }
}
