package io.balsa.examples.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.command.Commands;
import io.balsa.raft.testkit.checker.LinearizabilityChecker;
import io.balsa.raft.testkit.checker.SearchLimits;
import io.balsa.raft.testkit.checker.Verdict;
import io.balsa.raft.testkit.simulator.RegisterHistory;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimulatorSeeds;
import io.balsa.raft.testkit.zoo.DetectableBug;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SimulateTest {
  private record Result(int exitCode, List<String> out, List<String> err) {
    String last() {
      return out.get(out.size() - 1);
    }

    /** Returns the arguments of the command printed after this label. */
    String[] command(String label) {
      String begin = label + ": examples/bin/simulate ";
      return out.stream()
          .filter(line -> line.startsWith(begin))
          .map(line -> line.substring(begin.length()).split(" "))
          .findFirst()
          .orElseThrow();
    }

    List<String> story() {
      return out.stream().filter(line -> line.startsWith("seed ")).toList();
    }
  }

  private static Result simulate(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int exitCode =
        Commands.execute(
            new SimulateMain(), new PrintWriter(out, true), new PrintWriter(err, true), args);
    return new Result(exitCode, out.toString().lines().toList(), err.toString().lines().toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"register", "session"})
  void seedsPass(String workload) {
    Result result =
        simulate("--seeds=4", "--first=1", "--seconds=10", "--jobs=2", "--workload=" + workload);
    assertThat(result.exitCode()).isZero();
    assertThat(result.last()).isEqualTo("4 passed, 0 failed");
    assertThat(result.out()).anyMatch(line -> line.matches("[0-9.]+ s: [0-9.]+ seeds/s, .*"));
  }

  @Test
  void sameSeedGivesSameRun() {
    Result result = simulate("--seed", "4");
    assertThat(result.exitCode()).isZero();
    assertThat(result.last()).isEqualTo("1 passed, 0 failed");
    assertThat(simulate("--seed", "4")).isEqualTo(result);
  }

  @Test
  void writesHistoryForCheckHistory(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("history.edn");
    Result result = simulate("--seed", "4", "--history", file.toString());
    assertThat(result.exitCode()).isZero();
    assertThat(result.last())
        .isEqualTo("Check: examples/bin/check-history " + RegisterHistory.ARGUMENTS + " " + file);
    assertThat(
            LinearizabilityChecker.check(
                RegisterHistory.MODEL, file, SearchLimits.within(Duration.ofMinutes(1))))
        .isEqualTo(new Verdict.Valid());
  }

  /** No seed fails, so the options contain a planted bug. */
  @Test
  void failureReportsSeedPropertyAndCommands() {
    StringWriter out = new StringWriter();
    SimOptions<?> buggy = SimOptions.DEFAULT;
    long seed =
        Stream.iterate(1L, next -> next + 1)
            .limit(10)
            .filter(next -> new SimulatorSeeds(buggy).run(next, buggy.scope()).isPresent())
            .findFirst()
            .orElseThrow();

    int exitCode =
        new SeedBatch(buggy, new Replay("--bug APPLIER_SKIPS_ENTRY "), new PrintWriter(out, true))
            .run(seed, 1, 1);

    assertThat(exitCode).isEqualTo(1);
    Result result = new Result(exitCode, out.toString().lines().toList(), List.of());
    assertThat(result.last()).isEqualTo("0 passed, 1 failed");
    assertThat(result.out())
        .contains(
            "StateMatchesReplay is violated by seed "
                + seed
                + ": examples/bin/simulate --bug APPLIER_SKIPS_ENTRY --seed "
                + seed);
    Result repeated = simulate(result.command("Smallest"));
    assertThat(repeated.story()).isNotEmpty().isEqualTo(result.story());
  }

  @ParameterizedTest
  @ValueSource(strings = {"APPLIER_SKIPS_ENTRY", "CORE_HALF_IS_A_MAJORITY"})
  void plantedBugIsDetectedReducedAndRepeated(String bug) {
    Result detected = simulate("--bug", bug, "--jobs", "2");
    assertThat(detected.exitCode()).isZero();
    assertThat(detected.out()).anyMatch(line -> line.startsWith(bug + " was detected: seed "));

    Result repeated = simulate(detected.command("Repeat"));
    assertThat(repeated.story()).isNotEmpty().isEqualTo(detected.story());

    String[] shrink =
        Stream.concat(Stream.of(detected.command("Repeat")), Stream.of("--shrink"))
            .toArray(String[]::new);
    Result smallest = simulate(shrink);
    assertThat(smallest.exitCode()).isZero();
    assertThat(smallest.command("Repeat")).contains("--seconds");
    assertThat(simulate(smallest.command("Repeat")).story()).isEqualTo(smallest.story());
  }

  @Test
  void undetectedBugIsAFailure() {
    Result result = simulate("--bug", "VOTE_FORGOTTEN", "--seed", "1", "--seconds", "0");
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.last()).isEqualTo("VOTE_FORGOTTEN was not detected by 1 seeds starting at 1");
  }

  @Test
  void listShowsEffectAndDetectionOfEachBug() {
    Result result = simulate("--list-bugs");
    assertThat(result.exitCode()).isZero();
    assertThat(result.out()).hasSizeGreaterThan(DetectableBug.all().size()).hasSizeGreaterThan(30);
    assertThat(result.out())
        .anyMatch(
            line ->
                line.matches(
                    "APPLIER_SKIPS_ENTRY +StateMatchesReplay +\\d+  the applier skips .*"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--sedes",
        "4711",
        "--seeds",
        "--seeds many",
        "--seeds 0",
        "--seed 1.5",
        "--seed 1 --seed 2",
        "--seed 1 --first 2",
        "--seed 1 --seeds 2",
        "--jobs 0",
        "--jobs -1",
        "--seconds -1",
        "--clients 0",
        "--workload sql",
        "--without floods",
        "--bug NO_SUCH_BUG",
        "--bug all --seed 1",
        "--bug VOTE_FORGOTTEN --workload session",
        "--shrink",
        "--history h.edn"
      })
  void wrongUsageIsOneClearLine(String line) {
    Result result = simulate(line.split(" "));
    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.out()).isEmpty();
    assertThat(result.err()).hasSize(1);
    assertThat(result.err().get(0)).startsWith("simulate: ").endsWith("; see simulate --help");
  }

  @Test
  void helpExplainsExitCodes() {
    Result result = simulate("--help");
    assertThat(result.exitCode()).isZero();
    assertThat(String.join("\n", result.out())).contains("--bug", "Exit codes:", "0 ", "1 ", "2 ");
  }
}
