package io.balsa.kv.simulator;

import io.balsa.kv.simulator.operator.CarelessOperator;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the careless operator alone. Options: {@code -Dcareless.first=1 -Dcareless.seeds=1000}. */
@Tag("slow")
final class CarelessOperatorTest {
  static LongStream seeds() {
    long first = Long.getLong("careless.first", 1);
    return LongStream.range(first, first + Long.getLong("careless.seeds", 5));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void membersAnswerFromOneHistory(long seed) {
    try (World world = new World(seed)) {
      StoreRun run = new StoreRun(world, RunScope.FULL.withFaults(Duration.ZERO));
      run.add(new CarelessOperator(run));
      run.execute();
    }
  }
}
