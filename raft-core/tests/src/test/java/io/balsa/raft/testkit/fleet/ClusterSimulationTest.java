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

  /**
   * In seed 11100, a witness that its own membership doesn't list has the longest log at a recovery. In 3003503188, the only host is
   * leaving, and its replacement has been removed. In 855158191, two of three hosts return to earlier directories, and the
   * cluster needs both their restart and a recovery. In 2928703731, an import creates its group after the faults have ended.
   * In 430, a replica hears a leader while it stops for a recovery. In 5000058, the log is damaged while a deleted replica closes.
   * In 5003732, a host opens a state machine to learn its version while it opens a replica. In 5004905, a directory runs at the other
   * site, and leaves an empty process behind when it returns. In 5007766, a damaged former host still runs. In 5008640 and 5010084,
   * a host has a second directory at the other site. In 2172376192, only a witness isn't leaving.
   */
  @ParameterizedTest
  @ValueSource(
      longs = {
        1,
        2,
        3,
        11100,
        3003503188L,
        855158191,
        2928703731L,
        430,
        5000058,
        5003732,
        5004905,
        5007766,
        5008640,
        5010084,
        2172376192L
      })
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
