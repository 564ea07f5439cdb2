package io.balsa.kv.simulator;

import io.balsa.kv.simulator.operator.Relocations;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the relocations alone. Options: {@code -Drelocations.first=1 -Drelocations.seeds=1000}. */
@Tag("slow")
final class RelocationsTest {
  static LongStream seeds() {
    long first = Long.getLong("relocations.first", 1);
    return LongStream.range(first, first + Long.getLong("relocations.seeds", 5));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void movedMembersServeAndCopiesStayApart(long seed) {
    try (World world = new World(seed)) {
      new Relocations(new StoreRun(world, RunScope.FULL)).run();
    }
  }
}
