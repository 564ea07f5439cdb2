package io.balsa.examples.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.command.Commands;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.zoo.Patch;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class SimulateTest {
  private static final String BUG = "CORE_ACK_SENT_BEFORE_DURABLE";

  private record Result(int exitCode, List<String> out, List<String> err) {
    String last() {
      return out.get(out.size() - 1);
    }

    /** Returns the arguments of the command printed after this label. */
    String[] command(String label) {
      String begin = label + ": examples/tools/run simulate ";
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
  @Tag("long")
  void batchReducesItsFirstFailureAndListsAll() {
    StringWriter out = new StringWriter();
    Replay replay = new Replay("--bug " + BUG + " ");

    int exitCode =
        new Patch(PlantedBug.named(BUG))
            .apply(
                Workload.REGISTER,
                runner ->
                    new SeedBatch(runner, RunScope.FULL, replay, new PrintWriter(out, true))
                        .run(new Seeds(1, 3, 1), true));

    assertThat(exitCode).isEqualTo(1);
    Result result = new Result(exitCode, out.toString().lines().toList(), List.of());
    assertThat(result.out())
        .anyMatch(
            line -> line.matches("NothingSentBeforeDurable is violated by the seeds .\\d, \\d.*"));
    assertThat(result.command("Smallest")).contains("--seconds", "--without");
    assertThat(simulate(result.command("Smallest")).story()).isNotEmpty().isEqualTo(result.story());
  }

  @Test
  @Tag("long")
  void plantedBugIsDetectedAndRepeated() {
    Result detected = simulate("--bug", BUG, "--jobs", "2", "--shrink");

    assertThat(detected.exitCode()).isZero();
    assertThat(detected.out()).anyMatch(line -> line.startsWith(BUG + " was detected: seed "));
    assertThat(simulate(detected.command("Repeat")).story())
        .isNotEmpty()
        .isEqualTo(detected.story());
  }

  @Test
  @Tag("long")
  void hashesDependOnlyOnTheSeeds() {
    Result hashes = simulate("--store", "--hashes", "--seeds=2", "--seconds=2");

    assertThat(hashes.out()).hasSize(2);
    assertThat(simulate("--store", "--hashes", "--seeds=2", "--seconds=2", "--jobs=2"))
        .isEqualTo(hashes);
  }

  @Test
  @Tag("long")
  void patternSelectsSeveralBugs() {
    assertThat(simulate("--bug", "CORE_VOTE_*SENT_BEFORE_DURABLE").last())
        .isEqualTo("all 2 bugs were detected");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--workload=register", "--store"})
  void traceShowsLogsWithoutChangingTheRun(String workload) {
    Result traced = simulate(workload, "--seed=1", "--seconds=2", "--trace");

    assertThat(traced.out()).anyMatch(line -> line.matches(" +[0-9.]+ \\w+ +INFO .*"));
    assertThat(traced.story())
        .isNotEmpty()
        .isEqualTo(simulate(workload, "--seed=1", "--seconds=2").story());
  }

  @Test
  @Tag("long")
  void undetectedBugIsAFailure() {
    Result result = simulate("--bug", "CORE_OLD_VOTES_COUNTED", "--seed", "1", "--seconds", "0");
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.last())
        .isEqualTo("CORE_OLD_VOTES_COUNTED was not detected by 1 seeds starting at 1");
  }

  @Test
  void listShowsWorkloadAndEffectOfEachBug() {
    Result result = simulate("--list-bugs");
    assertThat(result.exitCode()).isZero();
    assertThat(result.out()).hasSizeGreaterThan(PlantedBug.all().size()).hasSizeGreaterThan(30);
    assertThat(result.out())
        .anyMatch(line -> line.matches(BUG + " +register +an append is acknowledged .*"));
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
        "--bug CORE_OLD_VOTES_COUNTED --workload session",
        "--trace",
        "--store --workload session",
        "--store --majority-start",
        "--bug all --shrink",
        "--bug all --hashes",
        "--list-bugs --seeds 1"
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
