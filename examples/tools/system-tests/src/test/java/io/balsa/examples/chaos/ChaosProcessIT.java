package io.balsa.examples.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Short runs of {@code examples/tools/run chaos}, which must pass unless a bug is planted. See docs/internals/chaos.md. */
@EnabledOnOs(
    value = OS.LINUX,
    disabledReason = "links need all addresses of 127/8, which only Linux provides")
final class ChaosProcessIT {
  /** A fixed seed makes failures repeatable. */
  private static final String SEED_PAUSING_MAJORITY_FIRST = "676023";

  private static final int RUNS_MAX = 4;

  @TempDir private Path dir;

  private int run(StringWriter out, String name, String... options) {
    String[] args = new String[options.length + 2];
    System.arraycopy(options, 0, args, 0, options.length);
    args[options.length] = "--out";
    args[options.length + 1] = dir.resolve(name).toString();
    return ChaosMain.execute(new PrintWriter(out, true), args);
  }

  /** The one chaos run with three real processes that the quick build includes. */
  @Test
  void historyIsLinearizableWhileMembersAreKilled() {
    StringWriter out = new StringWriter();
    int code = run(out, "run", "--minutes=0.05", "--rate=50", "--faults=kill", "--seed=1");
    assertThat(code).as(out.toString()).isZero();
    assertThat(out.toString()).contains("{kill=").containsPattern("linearizability .* valid");
  }

  @Test
  @Tag("long")
  void clusterPassesAllChecksDuringFaults() {
    StringWriter out = new StringWriter();
    int code =
        run(
            out,
            "run",
            "--minutes",
            "0.4",
            "--faults",
            "kill,pause,partition,reset",
            "--seed",
            SEED_PAUSING_MAJORITY_FIRST,
            "--tls");
    assertThat(code).as(out.toString()).isZero();
    assertThat(out.toString())
        .contains("kv ", "watch ", "final-state ", "liveness ", "exits ", "PASSED");
    assertThat(dir.resolve("run/history.edn")).isNotEmptyFile();
    assertThat(dir.resolve("run/history.jsonl")).isNotEmptyFile();
  }

  /**
   * On a busy machine, a single run can contain too few writes to reveal the bug. A few clients suffice: with more operations, the
   * checker would search longer for those in conflict.
   */
  @Test
  @Tag("long")
  void detectsReplyBeforeFsync() {
    StringWriter out = new StringWriter();
    int code = 0;
    for (int i = 1; !out.toString().contains("VIOLATED") && i <= RUNS_MAX; i++) {
      code =
          run(
              out,
              "run" + i,
              "--minutes",
              "0.1",
              "--clients",
              "4",
              "--rate",
              "50",
              "--faults",
              "kill-all",
              "--seed=" + i,
              "--bug",
              "REPLY_BEFORE_FSYNC");
    }
    assertThat(code).as(out.toString()).isEqualTo(1);
    assertThat(out.toString()).contains("VIOLATED");
  }
}
