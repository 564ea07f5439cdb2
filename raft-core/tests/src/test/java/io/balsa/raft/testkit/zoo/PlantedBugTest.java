package io.balsa.raft.testkit.zoo;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimulatorSeeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the planted bugs in step with the sources. {@code examples/tools/run simulate --bug all} searches for them. */
@Tag("slow")
final class PlantedBugTest {
  private enum Simulations implements Supplier<SeedRunner> {
    REGISTER;

    @Override
    public SeedRunner get() {
      return new SimulatorSeeds(SimOptions.DEFAULT);
    }
  }

  @Test
  void everyPatchApplies() {
    List<String> broken = new ArrayList<>();
    for (PlantedBug bug : PlantedBug.all()) {
      try {
        assertThat(bug.patchedSources()).isNotEmpty();
      } catch (IllegalStateException e) {
        broken.add(bug.name() + ": " + e.getMessage());
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void namesAreUnique() {
    assertThat(PlantedBug.all()).extracting(PlantedBug::name).doesNotHaveDuplicates();
  }

  @Test
  void onlyThePatchedCopyHasTheBug() {
    Patch patch = new Patch(PlantedBug.named("CORE_ACK_SENT_BEFORE_DURABLE"));

    assertThat(patch.apply(Simulations.REGISTER, PlantedBugTest::violations))
        .contains("NothingSentBeforeDurable");
    assertThat(violations(Simulations.REGISTER.get())).isEmpty();
  }

  private static List<String> violations(SeedRunner runner) {
    return Stream.of(1, 2, 3)
        .flatMap(seed -> runner.run(seed, RunScope.FULL.withFaults(Duration.ZERO)).stream())
        .map(SeedRunner.Finding::property)
        .toList();
  }
}
