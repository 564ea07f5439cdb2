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

/** Runs {@code examples/tools/run check} in a checkout of its own, with rows that end at once. */
@EnabledOnOs(OS.LINUX)
@Timeout(120)
@Tag("slow")
final class CheckTest {
  private static final String SCRIPT = "examples/tools/scripts/check";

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
    Trees.replace(
        dir.resolve("repository/" + SCRIPT), Files.readString(Trees.repository().resolve(SCRIPT)));
    Trees.replace(dir.resolve("repository/mvnw"), MAVEN);
    shell("chmod +x repository/mvnw");
  }

  private void shell(String command) {
    var _ = Programs.run(new ProcessBuilder("sh", "-c", command).directory(dir.toFile()), "");
  }

  private Process start(String table, String... options) throws IOException {
    Trees.replace(dir.resolve("table"), table + "\n");
    Files.deleteIfExists(dir.resolve("output"));
    List<String> command = new ArrayList<>(List.of("bash", dir + "/repository/" + SCRIPT));
    command.addAll(List.of("--table", dir + "/table", "--out", dir + "/out"));
    command.addAll(List.of(options));
    return Programs.start(dir.resolve("output"), command, Map.of());
  }

  private int run(String table, String... options) throws Exception {
    return start(table, options).waitFor();
  }

  @Test
  void failedRowFailsTheTierButDoesNotStopIt() throws Exception {
    String table =
        """
        a | nightly | | one   | false; echo a >>../ran
        b | nightly | | two   | echo b >>../ran
        c | tag     | | three | echo c >>../ran
        """;
    assertThat(run(table, "nightly", "--seed", "7")).isOne();
    assertThat(dir.resolve("ran")).hasContent("b\n");
    assertThat(dir.resolve("output"))
        .content()
        .containsPattern("\na +FAILED .*\nb +passed .*\n.*check nightly --seed 7 --only a\n");

    assertThat(run(table, "tag")).isZero();
    assertThat(dir.resolve("ran")).hasContent("b\nc\n");
    assertThat(run(table, "nightly", "--only", "c")).isEqualTo(2);
  }

  @Test
  void packageIsBuiltOnlyForRowsThatNeedIt() throws Exception {
    String table =
        """
        package | tag |         | | echo package >>../ran; test ! -e ../broken
        a       | tag | package | | echo "$BALSA_SERVER" >>../ran
        b       | tag |         | | echo b >>../ran
        """;
    assertThat(run(table, "tag", "--only", "b")).isZero();
    assertThat(run(table, "tag", "--only", "a")).isZero();
    assertThat(dir.resolve("ran")).content().matches("b\npackage\n.*/out/package/bin/balsa\n");

    shell("rm ran && touch broken");
    assertThat(run(table, "tag")).isOne();
    assertThat(dir.resolve("ran")).hasContent("package\nb\n");
  }

  @Test
  void eachRunHasNewSeedsUnlessOneIsGiven() throws Exception {
    Trees.replace(dir.resolve("repository/examples/tools/run"), "echo $* >>../ran\n");
    shell("chmod +x repository/examples/tools/run");
    String table = "a | nightly | | | seeds 9";

    assertThat(run(table, "nightly")).isZero();
    assertThat(run(table, "nightly")).isZero();
    assertThat(run(table, "nightly", "--seed", "7")).isZero();

    assertThat(Files.readAllLines(dir.resolve("ran")))
        .doesNotHaveDuplicates()
        .endsWith("simulate --jobs 2 --first 7 --seeds 9");
  }

  @Test
  void skippedTestFailsUnlessAnotherExecutionRunsIt() throws Exception {
    assertThat(run("a | tag | | | junit verify", "tag")).isOne();
    assertThat(dir.resolve("output")).content().contains("skipped: io.balsa.EtcdTest#compares");
    assertThat(run("a | tag | | | junit twice", "tag")).isZero();
  }

  @Test
  void missingProgramFails() throws Exception {
    assertThat(run("a | tag | nothing | | true", "tag")).isOne();
  }

  @Test
  void interruptionEndsAllProcesses() throws Exception {
    Process check =
        start("a | tag | | | sleep 600 & echo $! >../child; mv ../child ../pid; wait", "tag");
    Path pid = dir.resolve("pid");
    Await.until("the row runs", Duration.ofMinutes(1), () -> Files.exists(pid));
    check.destroy();
    assertThat(check.waitFor()).isEqualTo(130);
    assertThat(ProcessHandle.of(Long.parseLong(Files.readString(pid).strip()))).isEmpty();
    assertThat(dir.resolve("output")).content().endsWith("--only a\n");
  }

  @Test
  void tableOfTheRepositoryIsValid() throws Exception {
    String table = Files.readString(Trees.repository().resolve("examples/tools/checks.txt"));
    assertThat(run(table, "tag", "--list")).isZero();
    assertThat(dir.resolve("output")).content().contains("\nchaos ").doesNotContain("\nsoak ");
  }
}
