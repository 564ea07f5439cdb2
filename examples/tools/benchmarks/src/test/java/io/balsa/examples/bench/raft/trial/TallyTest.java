package io.balsa.examples.bench.raft.trial;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TallyTest {
  @ParameterizedTest
  @ValueSource(longs = {0, 3})
  void reportsReplicaThatLostOrRepeatedCommand(long applied) {
    Tally tally = new Tally(Workload.CLIENTS);
    tally.add(new byte[0], true);
    tally.add(new byte[0], false);

    assertThatThrownBy(() -> tally.check(List.of(() -> 1, () -> 2, () -> applied), Duration.ZERO))
        .hasMessageContaining("replica 2 has applied 1 to 2 commands");
  }
}
