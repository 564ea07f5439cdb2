package io.balsa.kv.simulator;

import io.balsa.kv.simulator.careless.CarelessStoreSeeds;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A few seeds of {@code simulate --workload store-careless}. */
@Tag("slow")
final class CarelessOperatorTest {
  /** In seed 100592, the cluster has forgotten a member whose log is damaged. In 19 and 36, restored data meets another cluster. */
  static LongStream seeds() {
    return LongStream.concat(LongStream.rangeClosed(1, 8), LongStream.of(19, 36, 100592));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void membersAnswerFromOneHistory(long seed) {
    try (World world = new World(seed)) {
      CarelessStoreSeeds.makeMistakes(new StoreRun(world, RunScope.FULL));
    }
  }
}
