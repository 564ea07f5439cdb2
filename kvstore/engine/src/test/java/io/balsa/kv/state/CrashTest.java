package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.state.store.HeapStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A crash leaves a prefix of the log in whole batches, and replaying the rest gives the same results. */
@Tag("slow")
class CrashTest {
  private static final int COMMANDS = 1_200;
  private static final int INCARNATIONS = 4;

  @TempDir Path dir;

  @ParameterizedTest
  @ValueSource(longs = {21, 22})
  void repeatedlyCrashedMemberReachesSameState(long seed) throws Exception {
    long applied = 0;
    for (int incarnation = 0; incarnation < INCARNATIONS; incarnation++) {
      assertThat(runUntilCrash(seed, seed * 100 + incarnation)).isEqualTo(CrashingMember.CRASHED);
      applied = Math.max(applied, appliedAfterRestart(seed));
    }
    assertThat(applied).as("at least one crash left some entries applied").isPositive();
    RecordedLog log = new RecordedLog(seed, COMMANDS);
    try (KvStateMachine crashed = KvStateMachine.open(dir, CrashingMember.CONFIG);
        KvStateMachine uninterrupted = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT)) {
      log.applyAllThrough(crashed, 5, log.size());
      log.applyAllThrough(uninterrupted, 100, log.size());
      assertThat(crashed.hashKv(0)).isEqualTo(uninterrupted.hashKv(0));
      assertThat(crashed.leases().all()).isEqualTo(uninterrupted.leases().all());
    }
  }

  private int runUntilCrash(long logSeed, long crashSeed) throws IOException, InterruptedException {
    Path output = dir.resolveSibling(dir.getFileName() + ".out");
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            CrashingMember.class.getName(),
            dir.toString(),
            Long.toString(logSeed),
            Integer.toString(COMMANDS),
            Long.toString(crashSeed));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(process.exitValue()).as("%s", Files.readString(output)).isNotEqualTo(1);
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }

  /** Restarts the state, compares it with an uninterrupted one at the same entry, and returns the index of that entry. */
  private long appliedAfterRestart(long seed) {
    try (KvStateMachine machine = KvStateMachine.open(dir, CrashingMember.CONFIG);
        KvStateMachine fresh = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT)) {
      long applied = machine.lastApplied().index();
      new RecordedLog(seed, COMMANDS).applyAllThrough(fresh, 10, applied);
      assertThat(machine.lastApplied()).isEqualTo(fresh.lastApplied());
      assertThat(machine.hashKv(0)).isEqualTo(fresh.hashKv(0));
      return applied;
    }
  }

  @Test
  void crashedHeapStoreLosesUnflushedWrites() {
    HeapStore store = new HeapStore();
    KvStateMachine machine = KvStateMachine.on(store, KvStateConfig.DEFAULT);
    RecordedLog log = new RecordedLog(5, 60);
    log.applyAllThrough(machine, 7, 30);
    assertThat(machine.flush().index()).isEqualTo(30);
    log.applyAllThrough(machine, 7, 60);
    try (KvStateMachine restarted = KvStateMachine.on(store.afterCrash(), KvStateConfig.DEFAULT)) {
      assertThat(restarted.lastApplied().index()).isEqualTo(30);
      log.applyAllThrough(restarted, 11, 60);
      assertThat(restarted.hashKv(0)).isEqualTo(machine.hashKv(0));
    }
  }

  @Test
  void closeKeepsUnflushedWrites() {
    RecordedLog log = new RecordedLog(6, 100);
    try (KvStateMachine machine = KvStateMachine.open(dir, CrashingMember.CONFIG)) {
      log.applyAllThrough(machine, 9, 100);
    }
    try (KvStateMachine machine = KvStateMachine.open(dir, CrashingMember.CONFIG)) {
      assertThat(machine.lastApplied().index()).isEqualTo(100);
      assertThat(machine.events().currentRevision()).isEqualTo(log.model.revision);
    }
  }
}
