package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.store.HeapStore;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the state machine with the model over random commands. Every response, event and read must match. */
@Tag("slow")
class ModelTest {
  private static final KvStateConfig CONFIG =
      StateConfigs.withTinyRangeCache(
          StateConfigs.of(new CompactionConfig(7, Duration.ZERO), 1 << 16, 1 << 20));

  private static final int COMMANDS = 2_500;

  @TempDir Path dir;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void heapStateMatchesModel(long seed) {
    try (KvStateMachine machine = KvStateMachine.on(new HeapStore(), CONFIG)) {
      run(seed, machine, COMMANDS);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {11, 12, 13})
  void rocksStateMatchesModel(long seed) {
    try (KvStateMachine machine = KvStateMachine.open(dir, CONFIG)) {
      run(seed, machine, COMMANDS / 2);
    }
  }

  private static void run(long seed, KvStateMachine machine, int commands) {
    ModelRun run = new ModelRun(seed, machine);
    while (run.log.size() < commands) {
      run.applyBatch();
      run.compareReads();
      if (run.random.below(4) == 0) {
        var _ = machine.compactStep();
        run.compareLeases();
        run.compareHistory();
      }
    }
    assertThat(run.model.revision).isGreaterThan(commands / 4);
    assertThat(run.model.compacted).isPositive();
  }
}
