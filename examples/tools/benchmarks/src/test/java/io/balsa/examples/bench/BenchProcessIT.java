package io.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.balsa.kv.testkit.command.Commands;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the benchmarks with minimal settings and checks that they report figures. See {@link KvBenchProcessIT} for the others. */
@Tag("slow")
class BenchProcessIT {
  @TempDir Path temporary;

  @ParameterizedTest
  @ValueSource(strings = {"raft", "kv", "fresh", "failover", "size", "backup", "rebalance"})
  void helpExplainsFigures(String command) {
    StringWriter help = new StringWriter();

    int status =
        Commands.execute(
            new BenchMain(), new PrintWriter(help), new PrintWriter(help), command, "--help");

    assertThat(status).isZero();
    assertThat(help.toString()).contains("Figures", "--json", "--quick");
    assertThat(help.toString().lines().filter(line -> line.startsWith("[picocli"))).isEmpty();
  }

  @Test
  @Tag("long")
  void raftCountsFlushesOfEveryLibrary() throws IOException {
    List<JsonObject> lines =
        QuickBench.run(
            temporary,
            "raft",
            "--systems=zookeeper,balsa,zookeeper",
            "--clients=2",
            "--subscribers=20",
            "--in-flight=16",
            "--seconds=0.3",
            "--warm-up=0.2");

    // Balsa always runs first, because the others are compared with it.
    assertThat(lines).hasSize(4);
    assertThat(lines)
        .allMatch(line ->
            QuickBench.positive(line, "p50Millis")
                && QuickBench.positive(line, "flushesPerSecond"));
    assertThat(lines.get(1).has("oursPerSecond")).isTrue();
  }

  @Test
  @Tag("long")
  void failoverMeasuresOutage() throws IOException {
    List<JsonObject> lines =
        QuickBench.run(temporary, "failover", "--target=balsa", "--faults=kill", "--tries=1");

    assertThat(lines).hasSize(1).allMatch(line -> QuickBench.positive(line, "medianMillis"));
  }

  @Test
  @Tag("long")
  void sizeMeasuresEachStep() throws IOException {
    List<JsonObject> lines = QuickBench.run(temporary, "size", "--target=balsa", "--keys=500");

    assertThat(lines).hasSize(10).allMatch(line -> QuickBench.positive(line, "amount"));
  }

  @Test
  @Tag("long")
  void backupRestoresKilledClusterWithEqualHash() throws IOException {
    List<JsonObject> lines =
        QuickBench.run(temporary, "backup", "--only=crash", "--store=directory");

    assertThat(lines).hasSize(1).allMatch(line -> line.get("revision").getAsLong() > 1);
  }

  @Test
  void reportsUnknownSystem() {
    StringWriter output = new StringWriter();

    int status =
        Commands.execute(
            new BenchMain(),
            new PrintWriter(output),
            new PrintWriter(output),
            "raft",
            "--systems=paxos");

    assertThat(status).isEqualTo(1);
    assertThat(output.toString()).contains("unknown system paxos").contains("zookeeper");
  }

  @Test
  void reportsUnusableDirectory() {
    StringWriter output = new StringWriter();

    int status =
        Commands.execute(
            new BenchMain(),
            new PrintWriter(output),
            new PrintWriter(output),
            "raft",
            "--quick",
            "--dir=/dev/null");

    assertThat(status).isEqualTo(1);
    assertThat(output.toString()).contains("bench: ").contains("/dev/null").doesNotContain("\tat ");
  }
}
