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

  /**
   * In seed 7999, a host has moved before it has any metadata, so it calls no other host. In 9719, a split-off host is a group's only
   * voter. In 4120926190, a rollback briefly revives a deleted group. In 4120927106, a host whose only replica is the metadata's loses
   * the identity of its log. In 3938553627, a host returns to the time when it was alone, and the others can't elect a leader of the
   * metadata.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 7999, 9719, 4120926190L, 4120927106L, 3938553627L})
  void seedPasses(long seed) {
    assertThat(runner.run(seed, RunScope.FULL).map(SeedRunner.Finding::story)).isEmpty();
  }

  @Test
  void seedRepeatsItsEvents() {
    assertThat(runner.run(7, RunScope.FULL, SeedRunner.Tracing.NONE))
        .isEqualTo(runner.run(7, RunScope.FULL, SeedRunner.Tracing.NONE));
  }
}
