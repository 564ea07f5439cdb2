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

/** The member is a shell script that each test chooses. */
@EnabledOnOs(
    value = OS.LINUX,
    disabledReason = "links need all addresses of 127/8, which only Linux provides")
final class ExitCheckerTest {
  private Supervisor supervisor;
  private ExitChecker exits;
  private ClusterMember member;

  @BeforeEach
  void createClusterOfOne(@TempDir Path dir) {
    var script = new ServerProgram(List.of("sh", "-c", "eval \"$SCRIPT\""), Map.of());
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
    assertThat(exits.verdict().violations())
        .singleElement()
        .asString()
        .startsWith("n1 exited with code 1");

    runUntilExit(2);
    assertThat(exits.verdict().violations()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({
    "FULL_DISK, 1, 0",
    "FULL_DISK, 3, 1", // out of memory
    "FULL_DISK, 134, 1", // a crash of the JVM
    "FULL_DISK, 137, 1", // the kernel's OOM killer
    "FULL_DISK, 0, 1",
    "SIGKILL, 137, 0",
    "SIGTERM, 0, 0",
    "SIGTERM, 143, 0",
    "REMOVAL, 4, 0",
    "REMOVAL, 1, 1"
  })
  void causeExcusesOnlyItsOwnExitCode(Cause cause, int code, int reports) {
    exits.begin(member, cause);

    runUntilExit(code);

    assertThat(exits.verdict().violations()).hasSize(reports);
  }

  @Test
  void causeExcusesNoEarlierExit() {
    runUntilExit(1);

    exits.begin(member, Cause.FULL_DISK);

    assertThat(exits.verdict().violations()).hasSize(1);
  }

  @Test
  void endedCauseExcusesOnlyTheProcessThatItHasAffected() {
    exits.begin(member, Cause.FULL_DISK);
    runUntilExit(1);
    exits.end(member, Cause.FULL_DISK);
    assertThat(exits.verdict().violations()).isEmpty();

    runUntilExit(1);
    assertThat(exits.verdict().violations()).hasSize(1);
  }

  @Test
  void failpointExcusesOnlyItsOwnProcess() {
    runUntilExit("exit 1", /* mayFail= */ true);
    assertThat(exits.verdict().violations()).isEmpty();

    runUntilExit(1);
    assertThat(exits.verdict().violations()).hasSize(1);
  }

  @Test
  void checksTheFirstProcessWhichTheClusterStarts() {
    member.launch(List.of(), Map.of("SCRIPT", "exit 1"));
    member.awaitExit();

    assertThat(exits.verdict().violations()).hasSize(1);
  }

  @Test
  void reportsAFatalErrorOfAProcessThatIsStillRunning() {
    hangAfterFatalError();

    assertThat(exits.verdict().violations())
        .containsExactly("n1 is still running: stopping the node after a fatal error");
  }

  @Test
  void killHidesNoFatalError() {
    hangAfterFatalError();

    supervisor.kill(member);

    assertThat(exits.verdict().violations())
        .containsExactly("n1 exited with code 137: stopping the node after a fatal error");
  }

  @Test
  void nothingExcusesALackOfMemoryEvenBeforeALongStackTrace() {
    runUntilExit("echo java.lang.OutOfMemoryError; seq 100; exit 1", /* mayFail= */ true);

    assertThat(exits.verdict().violations())
        .containsExactly("n1 exited with code 1: java.lang.OutOfMemoryError");
  }

  @Test
  void crashAtAFailpointExcusesOnlyItsOwnProcess() {
    runUntilExit("echo failpoint LOG_BEFORE_WRITE: crash; exit 137", /* mayFail= */ false);
    assertThat(exits.verdict().violations()).isEmpty();

    runUntilExit(137);
    assertThat(exits.verdict().violations()).hasSize(1);
  }

  private void hangAfterFatalError() {
    launch("echo stopping the node after a fatal error; kill -STOP $$", /* mayFail= */ false);
    Await.until("the error is logged", Startup.PATIENCE, () -> member.logTail().contains("fatal"));
  }

  private void runUntilExit(int code) {
    runUntilExit("exit " + code, /* mayFail= */ false);
  }

  private void runUntilExit(String script, boolean mayFail) {
    launch(script, mayFail);
    Await.until("the member has exited", Startup.PATIENCE, () -> member.exitCode().isPresent());
  }

  private void launch(String script, boolean mayFail) {
    supervisor.launch(member, new Start(List.of(), Map.of("SCRIPT", script), mayFail));
  }
}
