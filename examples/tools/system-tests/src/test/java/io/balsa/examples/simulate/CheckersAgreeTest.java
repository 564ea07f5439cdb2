package io.balsa.examples.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.checker.LinearizabilityChecker;
import io.balsa.raft.testkit.checker.SearchLimits;
import io.balsa.raft.testkit.checker.Verdict;
import io.balsa.raft.testkit.simulator.RegisterHistory;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimulationFailure;
import io.balsa.raft.testkit.simulator.Simulator;
import io.balsa.raft.testkit.zoo.Patch;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the simulator's checks, which know the committed log, with the linearizability checker. The checker must accept every
 * run that passes. It may accept a failing run, since clients notice a stale read only after a write.
 */
@Tag("long")
final class CheckersAgreeTest {
  private static final int SEEDS = 10;
  private static final int SEARCHED_SEEDS_MAX = 500;
  private static final SearchLimits LIMITS = new SearchLimits(Duration.ofMinutes(2), 256 << 20);

  @Test
  void checkerAcceptsHistoriesThatPassTheSimulator() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      RegisterHistory observed = new RegisterHistory();
      Simulator.run(seed, SimOptions.DEFAULT.withListener(observed));
      assertThat(LinearizabilityChecker.check(RegisterHistory.MODEL, observed.events(), LIMITS))
          .as("seed %d, %d events", seed, observed.events().size())
          .isEqualTo(new Verdict.Valid());
    }
  }

  /** These bugs change only the bodies of methods, so they are swapped into the classes that this test calls. */
  @ParameterizedTest
  @ValueSource(
      strings = {"READS_WITHOUT_BARRIER", "READS_BEFORE_APPLIED", "ACKNOWLEDGES_WHEN_APPENDED"})
  void clientVisibleBugFailsInSimulatorAndChecker(String bug) {
    LongStream seeds = LongStream.rangeClosed(1, SEARCHED_SEEDS_MAX);
    boolean found =
        new Patch(PlantedBug.named(bug))
            .apply(Workload.REGISTER, runner -> seeds.anyMatch(CheckersAgreeTest::bothReject));
    assertThat(found).as("the checker rejects a history of %s", bug).isTrue();
  }

  private static boolean bothReject(long seed) {
    RegisterHistory observed = new RegisterHistory();
    boolean passes = passes(seed, SimOptions.DEFAULT.withListener(observed));
    Verdict verdict =
        LinearizabilityChecker.check(RegisterHistory.MODEL, observed.events(), LIMITS);
    assertThat(!passes || verdict.isValid()).as("seed %d: %s", seed, verdict).isTrue();
    return verdict instanceof Verdict.Invalid;
  }

  private static boolean passes(long seed, SimOptions<?> options) {
    try {
      Simulator.run(seed, options);
      return true;
    } catch (SimulationFailure failure) {
      return false;
    }
  }
}
