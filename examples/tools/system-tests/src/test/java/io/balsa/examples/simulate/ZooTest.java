package io.balsa.examples.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.zoo.PatchCompiler;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compiles all planted bugs, and searches for a few of each layer. */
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
        // Names the broken bug, unless the bugs only conflict with each other.
        assertThat(batch).allSatisfy(bug -> assertThat(PatchCompiler.compile(bug)).isNotEmpty());
      }
      remaining.removeAll(batch);
    }
  }

  private static List<String> files(List<PlantedBug.Edit> edits) {
    return edits.stream().map(PlantedBug.Edit::file).toList();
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

    assertThat(hunt.all(List.of(PlantedBug.named(bug)))).as("%s", out).isZero();
  }
}
