package io.balsa.examples.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.process.Finished;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the script {@code examples/tools/run simulate}. */
@Tag("slow")
class SimulateProcessIT {
  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final Map<String, String> NO_BUILD = Map.of("BALSA_BUILD", "never");

  /** Skips the build, and disables the optimizing JIT compiler, which doesn't pay off for a few seeds. */
  private static final Map<String, String> QUICK =
      Map.of("BALSA_BUILD", "never", "JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1");

  @Test
  void seedsPass() throws IOException, InterruptedException {
    Finished run = simulate(QUICK, "--first", "1", "--seeds", "5", "--jobs", "2");
    assertThat(run.exitCode()).as("%s", run).isZero();
    assertThat(run.out()).endsWith("\n5 passed, 0 failed\n");
  }

  /** Checks that the script can plant a bug, for which it needs the source code and a compiler. */
  @Test
  void detectsBugInProtocolCore() throws IOException, InterruptedException {
    Finished run = simulate(QUICK, "--bug", "CORE_COMMIT_ONE_SHORT_OF_MAJORITY");
    assertThat(run.exitCode()).as("%s", run).isZero();
    assertThat(run.out()).contains("CORE_COMMIT_ONE_SHORT_OF_MAJORITY was detected");
  }

  @Test
  void wrongUsageExitsWithTwo() throws IOException, InterruptedException {
    Finished run = simulate(NO_BUILD, "--seeds", "many");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).hasLineCount(1);
  }

  private static Finished simulate(Map<String, String> environment, String... args)
      throws IOException, InterruptedException {
    Path script = Trees.repository().resolve("examples/tools/run");
    List<String> command =
        Stream.concat(Stream.of(script.toString(), "simulate"), Stream.of(args)).toList();
    return Finished.run(command, "", environment, DEADLINE);
  }
}
