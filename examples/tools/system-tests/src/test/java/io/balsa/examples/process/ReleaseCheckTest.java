package io.balsa.examples.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code examples/tools/run release-check} in a repository of its own, with checks that end at once. */
@EnabledOnOs(OS.LINUX)
@Timeout(120)
@Tag("slow")
final class ReleaseCheckTest {
  private static final String SCRIPT = "examples/tools/scripts/release-check";

  /** A fake {@code mvnw} that reports a skipped test. If its last argument is "twice", it also reports a passing second execution. */
  private static final String MAVEN =
      """
      #!/bin/bash
      mkdir -p target
      echo '<testcase name="compares" classname="io.balsa.EtcdTest" time="0">
        <skipped/>' >target/TEST-1.xml
      [[ ${!#} != twice ]] || echo '<testcase name="compares" classname="io.balsa.EtcdTest(again)" time="0"/>' >target/TEST-2.xml
      """;

  @TempDir private Path dir;

  @BeforeEach
  void createRepository() throws IOException {
    shell("git init -q repository");
    Trees.replace(
        dir.resolve("repository/" + SCRIPT), Files.readString(Trees.repository().resolve(SCRIPT)));
    Trees.replace(dir.resolve("repository/mvnw"), MAVEN);
    shell("chmod +x repository/mvnw");
    commit("Main.java");
  }

  private void shell(String command) {
    var unused = Programs.run(new ProcessBuilder("sh", "-c", command).directory(dir.toFile()), "");
  }

  private void commit(String file) {
    shell(
        "cd repository && echo >>"
            + file
            + " && git add . && git -c user.name=a -c user.email=a -c commit.gpgsign=false commit -qm a");
  }

  private Process start(String table, String... options) throws IOException {
    Trees.replace(dir.resolve("table"), table + "\n");
    Files.deleteIfExists(dir.resolve("output"));
    List<String> command = new ArrayList<>(List.of("bash", dir + "/repository/" + SCRIPT));
    command.addAll(List.of("--table", dir + "/table", "--work", dir + "/work"));
    command.addAll(List.of(options));
    return Programs.start(dir.resolve("output"), command, Map.of());
  }

  private int run(String table, String... options) throws Exception {
    return start(table, options).waitFor();
  }

  @Test
  void resumesWithTheChecksThatHaveNotPassed() throws Exception {
    String table =
        """
        a | alone | | | one | echo a >>../ran
        b | alone | | | two | echo b >>../ran; test -e ../mended; true
        """;
    assertThat(run(table)).isOne();
    assertThat(dir.resolve("work/results.md"))
        .content()
        .containsPattern("b \\| two .* 0:\\d+ \\| FAILED");

    Files.createFile(dir.resolve("work/mended"));
    assertThat(run(table)).isZero();
    assertThat(dir.resolve("work/ran")).hasContent("a\nb\nb\n");

    assertThat(run(table, "--fresh", "--only", "a")).isZero();
    assertThat(dir.resolve("work/ran")).hasContent("a\n");
    assertThat(dir.resolve("output")).content().contains("Not passed: b.");
  }

  @Test
  void checkRunsAgainOnlyIfItsInputsOrItsCommandHaveChanged() throws Exception {
    String table =
        """
        pages = docs/** *.md
        build | first |       | | | printf B >>../ran; touch built
        code  | alone |       | | | printf c >>../ran; test -e built
        pages | alone | pages | | | printf p >>../ran; test -e built
        whole | alone | all   | | | printf w >>../ran
        """;
    assertThat(checksThatRun(table)).isEqualTo("Bcpw");
    assertThat(checksThatRun(table.replace("printf c", "printf C"))).isEqualTo("C");

    commit("README.md");
    assertThat(checksThatRun(table)).isEqualTo("Bpw");
    shell("mkdir -p repository/docs/internals");
    commit("docs/internals/release-results.md");
    assertThat(checksThatRun(table)).isEqualTo("B");
    commit("New.java");
    assertThat(checksThatRun(table)).isEqualTo("Bcpw");

    assertThat(run(table.replace("| pages |", "| page |"))).isEqualTo(2);
    assertThat(dir.resolve("output")).content().contains("unknown set 'page'");
  }

  private String checksThatRun(String table) throws Exception {
    Files.deleteIfExists(dir.resolve("work/ran"));
    assertThat(run(table)).isZero();
    return Files.readString(dir.resolve("work/ran"));
  }

  @Test
  void anotherMachineContinuesFromTheTableOfResults() throws Exception {
    String table =
        """
        a | first | | | one   | echo a >>../ran
        b | alone | | | two   | echo b >>../ran
        c | alone | | | three | echo c >>../ran; test -e ../../mended
        d | alone | | | four  | echo d >>../ran
        """;
    assertThat(run(table, "--only", "b,c")).isOne();
    shell("mv work/results.md . && rm -rf work && touch mended");
    String results = dir + "/results.md";

    assertThat(run(table, "--import", results)).isZero();
    assertThat(dir.resolve("work/ran")).hasContent("a\nc\nd\n");

    commit("Main.java");
    assertThat(run(table, "--fresh", "--import", results, "--only", "b")).isZero();
    assertThat(dir.resolve("work/ran")).hasContent("a\nb\n");
  }

  @Test
  void repeatedCheckHasTheSameSeeds() throws Exception {
    Trees.replace(dir.resolve("repository/examples/tools/run"), "echo $* >>../ran; false\n");
    shell("chmod +x repository/examples/tools/run");
    commit("Main.java");

    assertThat(run("a | alone | | | | seeds 9")).isOne();
    assertThat(run("a | alone | | | | seeds 9")).isOne();

    assertThat(dir.resolve("work/ran")).content().matches("(.*--first \\d+ --seeds 9\n)\\1");
  }

  @Test
  void skippedTestFailsUnlessAnotherExecutionRunsIt() throws Exception {
    assertThat(run("a | alone | | | | junit verify")).isOne();
    assertThat(dir.resolve("output")).content().contains("skipped: io.balsa.EtcdTest#compares");
    assertThat(run("a | alone | | | | junit twice")).isZero();
  }

  @Test
  void missingProgramFailsAndFailedBuildEndsTheRun() throws Exception {
    assertThat(run("a | first | | nothing | | true\nb | alone | | | | true")).isOne();
    assertThat(dir.resolve("work/results.md")).content().containsSubsequence("FAILED", "not run");
  }

  @Test
  void missingPackageIsNamedBeforeTheBuild() throws Exception {
    assertThat(run("a | first | | | | (PATH=/nowhere && build_package)")).isOne();
    assertThat(dir.resolve("output")).content().contains("apt-get install mmdebstrap");
  }

  @Test
  void onlyChecksOfTheLaneBesideOverlapWithOneThatWaits() throws Exception {
    String table =
        """
        a | waits  | | | | until test -e ../results/b.*; do sleep 0.1; done
        b | beside | | | | true
        c | alone  | | | | test -e ../results/a.*
        """;
    assertThat(run(table)).isZero();
  }

  @Test
  void interruptionEndsAllProcessesAndRecordsNoResult() throws Exception {
    String table = "a | alone | | | | sleep 600 & echo $! >../child; mv ../child ../pid; wait";
    Process check = start(table);
    Path pid = dir.resolve("work/pid");
    Await.until("the check runs", Duration.ofMinutes(1), () -> Files.exists(pid));
    check.destroy();
    assertThat(check.waitFor()).isEqualTo(130);
    assertThat(ProcessHandle.of(Long.parseLong(Files.readString(pid).strip()))).isEmpty();
    assertThat(run(table, "--list")).isZero();
    assertThat(dir.resolve("output")).content().contains("not run");
  }
}
