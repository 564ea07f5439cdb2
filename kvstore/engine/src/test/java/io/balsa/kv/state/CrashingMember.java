package io.balsa.kv.state;

import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.raft.runtime.ThreadRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;

/**
 * A process that continues to apply a recorded log, flushes occasionally, and halts without closing the state. Started by
 * {@link CrashTest}.
 */
final class CrashingMember {
  static final int CRASHED = 77;
  static final KvStateConfig CONFIG =
      StateConfigs.of(new CompactionConfig(20, Duration.ofMillis(1)), 1 << 16, 1 << 20);

  private CrashingMember() {}

  /** Arguments: directory, seed of the log, size of the log, seed for the batches and the moment of the crash. */
  public static void main(String[] args) {
    RecordedLog log = new RecordedLog(Long.parseLong(args[1]), Integer.parseInt(args[2]));
    Random random = new Random(Long.parseLong(args[3]));
    KvStateMachine machine = KvStateMachine.open(Path.of(args[0]), CONFIG);
    BackgroundCompaction.start(new ThreadRuntime(), machine);
    int runs = 1 + random.nextInt(60);
    for (int i = 0; i < runs && machine.lastApplied().index() < log.size(); i++) {
      log.applyRun(machine, 1 + random.nextInt(12), log.size());
      if (random.nextInt(15) == 0 && !machine.flush().equals(machine.lastApplied())) {
        throw new AssertionError("flush returned an entry other than the last applied one");
      }
    }
    Runtime.getRuntime().halt(CRASHED);
  }
}
