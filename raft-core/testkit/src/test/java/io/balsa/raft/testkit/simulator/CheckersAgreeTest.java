package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.checker.LinearizabilityChecker;
import io.balsa.raft.testkit.checker.SearchLimits;
import io.balsa.raft.testkit.checker.Verdict;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Compares the simulator's checks, which know the committed log, with the linearizability checker. The checker must accept every
 * run that passes. It may accept a failing run, since clients notice a stale read only after a write.
 */
final class CheckersAgreeTest {
  private static final int SEEDS = 10;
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

  /** For bugs that clients can observe, the checker must also reject one of the first failing runs. */
  @Test
  void clientVisibleBugFailsInSimulatorAndChecker() {
    boolean found = false;
    for (long seed = 1; seed <= SEEDS && !found; seed++) {
      RegisterHistory observed = new RegisterHistory();
      boolean passes = passes(seed, ForgetfulRegisters.OPTIONS.withListener(observed));
      Verdict verdict =
          LinearizabilityChecker.check(RegisterHistory.MODEL, observed.events(), LIMITS);
      assertThat(!passes || verdict.isValid()).as("seed %d: %s", seed, verdict).isTrue();
      found = verdict instanceof Verdict.Invalid;
    }
    assertThat(found).as("the checker rejects a history").isTrue();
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
