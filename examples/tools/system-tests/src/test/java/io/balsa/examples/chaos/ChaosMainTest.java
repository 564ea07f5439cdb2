package io.balsa.examples.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Command line handling that doesn't start a cluster. */
final class ChaosMainTest {
  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--nodes=0       | --nodes must be at least 1, not 0",
        "--clients=0     | --clients must be at least 1, not 0",
        "--rate=-1       | --rate must be at least 1, not -1",
        "--faults=typhus | unknown fault 'typhus'",
        "--workload=none | --workload",
        "--loads=keys    | doesn't support --loads",
        "--workload=limits --tls | doesn't support --tls",
        "--workload=limits --faults=ring | unknown fault 'ring'",
        "--workload=limits --nodes=2 | --nodes must be at least 3"
      })
  void rejectsInvalidOptionsWithoutCreatingFiles(String option, String message) {
    StringWriter out = new StringWriter();
    Path run = dir.resolve("run");
    String[] args =
        Stream.concat(Stream.of(option.split(" ")), Stream.of("--out=" + run))
            .toArray(String[]::new);
    int code = ChaosMain.execute(new PrintWriter(out, true), args);
    assertThat(code).as(out.toString()).isEqualTo(2);
    assertThat(out.toString()).contains(message);
    assertThat(run).doesNotExist();
  }

  @Test
  void replayCommandContainsAllOptions() {
    ChaosPlan plan =
        new ChaosPlan(
            Duration.ofSeconds(30),
            5,
            4711,
            List.of("kill", "pause"),
            List.of(),
            WorkloadKind.LEASE,
            true,
            true,
            "REPLY_BEFORE_FSYNC",
            3,
            40,
            dir);
    assertThat(plan.replay())
        .isEqualTo(
            "examples/tools/run chaos --minutes 0.50 --nodes 5 --seed 4711 --workload lease"
                + " --faults kill,pause --clients 3 --rate 40 --failpoints --tls"
                + " --bug REPLY_BEFORE_FSYNC");
  }
}
