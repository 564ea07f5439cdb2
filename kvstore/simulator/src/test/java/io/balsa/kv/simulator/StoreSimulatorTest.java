package io.balsa.kv.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Fixed seeds. {@code examples/tools/run simulate --store --seed N --trace} shows the events of one. */
@Tag("slow")
final class StoreSimulatorTest {
  static LongStream seeds() {
    long fullDisksAfterLeaderChange = 1023118652;
    return LongStream.concat(
        LongStream.rangeClosed(1, 16), LongStream.of(fullDisksAfterLeaderChange));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void storeKeepsItsPromises(long seed) {
    assertThat(new StoreSeeds().run(seed, RunScope.FULL).map(Finding::report)).isEmpty();
  }
}
