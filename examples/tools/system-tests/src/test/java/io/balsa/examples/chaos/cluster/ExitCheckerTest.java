package io.balsa.examples.chaos.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.cluster.ExitChecker.Cause;
import io.balsa.examples.chaos.cluster.Supervisor.Start;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Startup;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The member is a shell script that exits with a chosen code. */
@EnabledOnOs(
    value = OS.LINUX,
    disabledReason = "links need all addresses of 127/8, which only Linux provides")
final class ExitCheckerTest {
  private Supervisor supervisor;
  private ExitChecker exits;
  private ClusterMember member;

  @BeforeEach
  void createClusterOfOne(@TempDir Path dir) {
    var script = new ServerProgram(List.of("sh", "-c", "exit $CODE"), Map.of());
    supervisor = new Supervisor(script, dir, 1, false);
    exits = supervisor.exits();
    member = supervisor.cluster().member(0);
  }

  @AfterEach
  void closeCluster() {
    supervisor.close();
  }

  @Test
  void reportsEachExitOnceAlsoWithoutARestart() {
    runUntilExit(1);
    assertThat(exits.unexpectedExits())
        .singleElement()
        .asString()
        .startsWith("n1 exited with code 1");

    runUntilExit(2);
    assertThat(exits.unexpectedExits()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({
    "FULL_DISK, 1, 0",
    "FULL_DISK, 3, 1", // out of memory
    "FULL_DISK, 134, 1", // a crash of the JVM
    "REMOVAL, 4, 0",
    "REMOVAL, 1, 1"
  })
  void causeExcusesOnlyItsOwnExitCode(Cause cause, int code, int reports) {
    exits.begin(member, cause);

    runUntilExit(code);

    assertThat(exits.unexpectedExits()).hasSize(reports);
  }

  @Test
  void causeExcusesNoEarlierExit() {
    runUntilExit(1);

    exits.begin(member, Cause.FULL_DISK);

    assertThat(exits.unexpectedExits()).hasSize(1);
  }

  @Test
  void endedCauseExcusesOnlyTheProcessThatItHasAffected() {
    exits.begin(member, Cause.FULL_DISK);
    runUntilExit(1);
    exits.end(member, Cause.FULL_DISK);
    assertThat(exits.unexpectedExits()).isEmpty();

    runUntilExit(1);
    assertThat(exits.unexpectedExits()).hasSize(1);
  }

  @Test
  void failpointExcusesOnlyItsOwnProcess() {
    runUntilExit(1, /* mayFail= */ true);
    assertThat(exits.unexpectedExits()).isEmpty();

    runUntilExit(1);
    assertThat(exits.unexpectedExits()).hasSize(1);
  }

  private void runUntilExit(int code) {
    runUntilExit(code, /* mayFail= */ false);
  }

  private void runUntilExit(int code, boolean mayFail) {
    supervisor.launch(
        member, new Start(List.of(), Map.of("CODE", Integer.toString(code)), mayFail));
    Await.until("the member has exited", Startup.PATIENCE, () -> member.exitCode().isPresent());
  }
}
