package io.balsa.examples.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a few seeds of each example application. */
@Tag("slow")
final class ApplicationsTest {
  @ParameterizedTest
  @CsvSource({"CONFIG, 2, EVENT_RECEIVED", "JOBS, 2, JOB_REPEATED", "LEDGER, 1, TRANSFER_BOOKED"})
  void seedsPass(Workload workload, int seeds, String situation) {
    List<SeedRunner.Result> results =
        LongStream.rangeClosed(1, seeds).mapToObj(seed -> run(workload, seed)).toList();

    assertThat(results)
        .allSatisfy(
            result -> assertThat(result.failure().map(SeedRunner.Finding::story)).isEmpty());
    assertThat(results).anyMatch(result -> result.reached().containsKey(situation));
    if (workload != Workload.LEDGER) { // RocksDB has threads of its own.
      assertThat(run(workload, 1).hash()).isEqualTo(results.get(0).hash());
    }
  }

  private static SeedRunner.Result run(Workload workload, long seed) {
    return workload.get().run(seed, RunScope.FULL, SeedRunner.Tracing.NONE);
  }
}
