package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the simulator with batches of seeds from {@link SimulationBatch}. */
@Tag("slow")
final class SimulatorTest {
  /** Situations too rare for {@link #SEEDS} seeds. The command-line simulator expects them in every thousand. */
  private static final EnumSet<Coverage> RARE =
      EnumSet.of(
          Coverage.RECOVERY_FROM_SNAPSHOT_ONLY, Coverage.LOG_READ_TOO_LATE, Coverage.BACKLOG_LOST);

  /** The minimum number of crash points. The command-line simulator expects all of them in a thousand seeds. */
  private static final int POINTS_MIN = CrashPoint.values().length * 3 / 4;

  private static final int SEEDS = 140;

  /** The highest seed. Seeds above {@link #SEEDS} run only while an expected situation hasn't been reached. */
  private static final int SEEDS_MAX = 1_000;

  private static final int SESSION_SEEDS = 15;

  /** The duration of the fault phase. Short runs reach the expected situations in a quarter of the time that long runs need. */
  private static final Duration FAULTS = Duration.ofSeconds(10);

  @Test
  void fixedSeedsReachEveryExpectedSituation() {
    SimulationBatch.Totals totals = SimulationBatch.runFixed(SEEDS, options());
    Set<Coverage> expected = EnumSet.copyOf(options().reachable());
    expected.removeAll(RARE);
    assertReached(expected, totals, SimOptions.DEFAULT);
    assertThat(totals.crashes()).as("crash points").hasSizeGreaterThanOrEqualTo(POINTS_MIN);
  }

  @Test
  void fixedSeedsWithSessionsReachEveryExpectedSituation() {
    SimulationBatch.Totals totals =
        SimulationBatch.runFixed(
            SESSION_SEEDS, SimOptions.of(SessionWorkload.SUBJECT).withFaults(FAULTS));
    assertReached(Coverage.WITH_SESSIONS, totals, SimOptions.of(SessionWorkload.SUBJECT));
  }

  @Test
  void sameSeedGivesSameRun() {
    SimOptions<RegisterMap> options = SimOptions.DEFAULT.withFaults(FAULTS).withTextHash();
    for (long seed = 1; seed <= 5; seed++) {
      assertThat(Simulator.run(seed, options)).isEqualTo(Simulator.run(seed, options));
    }
    assertThat(Simulator.run(1, options).eventHash())
        .isNotEqualTo(Simulator.run(2, options).eventHash());
  }

  private static SimOptions<RegisterMap> options() {
    return SimOptions.DEFAULT.withFaults(FAULTS);
  }

  private static void assertReached(
      Set<Coverage> expected, SimulationBatch.Totals totals, SimOptions<?> further) {
    Set<Coverage> missing = EnumSet.copyOf(expected);
    missing.removeAll(totals.reached().keySet());
    for (long seed = SEEDS + 1; seed <= SEEDS_MAX && !missing.isEmpty(); seed++) {
      SimReport report = Simulator.run(seed, further);
      missing.removeIf(situation -> report.reached().getOrDefault(situation, 0L) > 0);
    }
    assertThat(missing).as("situations that no seed has reached").isEmpty();
  }
}
