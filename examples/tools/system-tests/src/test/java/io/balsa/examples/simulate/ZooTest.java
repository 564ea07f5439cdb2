package io.balsa.examples.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.zoo.PatchCompiler;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compiles all planted bugs, and searches for a few of each layer. */
@Tag("slow")
final class ZooTest {
  /** Compiles bugs in different files together, because each run of the compiler reads the class path again. */
  @Test
  void everyBugCompiles() {
    List<PlantedBug> remaining = new ArrayList<>(PlantedBug.all());
    while (!remaining.isEmpty()) {
      List<PlantedBug> batch = new ArrayList<>();
      List<PlantedBug.Edit> edits = new ArrayList<>();
      for (PlantedBug bug : remaining) {
        if (Collections.disjoint(files(edits), files(bug.edits()))) {
          batch.add(bug);
          edits.addAll(bug.edits());
        }
      }
      try {
        assertThat(PatchCompiler.compile(new PlantedBug("a batch", "", "", edits))).isNotEmpty();
      } catch (IllegalStateException e) {
        // Compile each bug alone, to name the broken one. This passes if the bugs only conflict
        // with each other.
        assertThat(batch).allSatisfy(bug -> assertThat(PatchCompiler.compile(bug)).isNotEmpty());
      }
      remaining.removeAll(batch);
    }
  }

  private static List<String> files(List<PlantedBug.Edit> edits) {
    return edits.stream().map(PlantedBug.Edit::file).toList();
  }

  @Test
  @Tag("long")
  void cachedSeedComesFirstButCountsOnlyIfItDetectsTheBugAndWasAskedFor(@TempDir Path dir) {
    List<PlantedBug> bugs =
        List.of(
            PlantedBug.named("CORE_VOTE_NOT_WRITTEN"),
            PlantedBug.named("CORE_ACK_SENT_BEFORE_DURABLE"),
            new PlantedBug(
                "HARMLESS",
                "",
                "register",
                List.of(
                    new PlantedBug.Edit("protocol/RaftCore.java", "package io", "package  io"))));
    Path file =
        Trees.replace(
            dir.resolve("seeds"),
            "CORE_VOTE_NOT_WRITTEN=2\nCORE_ACK_SENT_BEFORE_DURABLE=3\nHARMLESS=1\n");
    SeedCache known = new SeedCache(Optional.of(file));
    StringWriter out = new StringWriter();

    int exitCode =
        new BugHunt(RunScope.FULL, new Seeds(1, 2, 1), new PrintWriter(out)).all(bugs, known);

    assertThat(out.toString())
        .contains(
            "WRITTEN was detected: seed 2",
            "DURABLE was detected: seed 1",
            "not detected: HARMLESS");
    assertThat(exitCode).isOne();
    assertThat(new SeedCache(Optional.of(file)).seedOf(bugs.get(1))).contains(1L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CORE_HALF_IS_A_MAJORITY",
        "CORE_CONFLICT_KEPT",
        "APPLIER_SKIPS_ENTRY",
        "DRIVER_NO_COMMIT_HINT",
        "SESSION_UNKNOWN_IS_APPLIED",
        "CLUSTER_SERVES_OLD_STATE"
      })
  @Tag("long")
  void simulatorDetects(String bug) {
    StringWriter out = new StringWriter();
    RunScope scope = RunScope.FULL.withFaults(Duration.ofSeconds(10));
    BugHunt hunt = new BugHunt(scope, new Seeds(1, 500, 1), new PrintWriter(out));

    assertThat(hunt.all(List.of(PlantedBug.named(bug)), new SeedCache(Optional.empty())))
        .as("%s", out)
        .isZero();
  }
}
