package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.storage.RandomCases;
import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a power failure, a killed process or a failed flush before each change that the log makes to its files, and recovers
 * from every resulting disk state. Acknowledged writes must survive, and others must be complete or absent. Options:
 * {@code -Dcrash.cases=10000 -Dsim.first=1}.
 */
@Tag("slow")
final class LogCrashStatesTest {

  @Test
  void crashLosesNoAcknowledgedWrite() {
    RandomCases replay = RandomCases.of("crash", 1000);
    Map<CrashingLog.Crash, Integer> states = new EnumMap<>(CrashingLog.Crash.class);
    int done = 0;
    for (long seed = replay.seed(); done < replay.cases(); seed++) {
      CrashingLog log = new CrashingLog(seed);
      try {
        log.run();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError(
            log.where() + "\nreplay: -Dtest=LogCrashStatesTest " + replay.command(seed), e);
      }
      log.states().forEach((crash, count) -> states.merge(crash, count, Integer::sum));
      done += log.states().values().stream().mapToInt(Integer::intValue).sum();
    }
    System.out.println("crash: " + done + " states of the log: " + states);
    assertThat(states.keySet()).as("kinds of crashes").hasSize(CrashingLog.Crash.values().length);
  }
}
