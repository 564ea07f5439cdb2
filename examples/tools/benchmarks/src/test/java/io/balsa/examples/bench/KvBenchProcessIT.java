package io.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.balsa.examples.bench.fresh.FreshCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the benchmarks of the store's workloads. A separate class, so that it runs beside {@link BenchProcessIT}. */
@Tag("long")
class KvBenchProcessIT {
  @TempDir Path temporary;

  @Test
  void kvRunsEveryKindOfWorkload() throws IOException {
    List<JsonObject> lines =
        QuickBench.run(
            temporary,
            "kv",
            "--target=balsa",
            "--only=put,range,watch",
            "--clients=1,64,100",
            "--seconds=0.3",
            "--warm-up=0");

    assertThat(lines)
        .extracting(line -> line.get("workload").getAsString())
        .contains("put", "range", "watch");
    assertThat(lines)
        .allMatch(
            line -> QuickBench.positive(line, "perSecond") && line.get("errors").getAsLong() == 0);
  }

  @Test
  void freshRunsTheQuietLoadAndAllPhases() throws IOException {
    List<JsonObject> lines =
        QuickBench.run(
            temporary, "fresh", "--target=balsa", "--members=1", "--only=quiet,lifecycle");

    assertThat(lines.subList(0, 12))
        .extracting(line -> line.get("calls").getAsInt())
        .containsExactly(250, 32, 32, 320, 320, 320, 320, 320, 320, 12, 12, 320);
    assertThat(lines)
        .allMatch(
            line -> QuickBench.positive(line, "perSecond") && line.get("errors").getAsLong() == 0);
    assertThat(lines.get(12).get("case").getAsString()).isEqualTo(FreshCommand.MEAN);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void pacedMemberIsMeasuredInTwoWindows() throws IOException {
    assertThat(QuickBench.run(temporary, "fresh", "--target=balsa", "--only=paced"))
        .hasSize(2)
        .allMatch(line -> line.get("calls").getAsInt() > 0);
  }
}
