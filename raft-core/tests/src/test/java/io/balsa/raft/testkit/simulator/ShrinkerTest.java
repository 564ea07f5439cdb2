package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class ShrinkerTest {
  private static final SeedRunner BUGGY = new SimulatorSeeds(ForgetfulRegisters.OPTIONS);

  @Test
  void smallestRunIsReproducibleAndBreaksTheSameProperty() {
    Finding found = firstFinding(BUGGY);

    Finding smallest = Shrinker.smallest(BUGGY, found);

    assertThat(smallest.property()).isEqualTo(found.property());
    assertThat(smallest.seed()).isEqualTo(found.seed());
    assertThat(smallest.scope().faults()).isLessThan(found.scope().faults());
    assertThat(smallest.enabledFaults()).hasSizeLessThan(found.enabledFaults().size());
    // Running the shrunk case again reproduces the same failure, event for event.
    assertThat(BUGGY.run(smallest.seed(), smallest.scope())).contains(smallest);
  }

  @Test
  void requiredFaultsAreKept() {
    SeedRunner needsCrashes =
        new WorldRunner() {
          @Override
          protected Optional<Finding> run(World world, RunScope scope) {
            boolean isOther = scope.without().contains("crashes") || scope.faults().toSeconds() < 5;
            SortedSet<String> enabled = new TreeSet<>(List.of("churn", "crashes", "pauses"));
            return Optional.of(
                new Finding(1, scope, isOther ? "Other" : "Wanted", "", "", enabled, 8));
          }
        };

    Finding smallest =
        Shrinker.smallest(needsCrashes, needsCrashes.run(1, RunScope.FULL).orElseThrow());

    assertThat(smallest.property()).isEqualTo("Wanted");
    assertThat(smallest.scope().faults()).hasSeconds(5);
    assertThat(smallest.scope().without()).doesNotContain("crashes").contains("churn", "pauses");
    assertThat(smallest.scope().clientsMax()).isEqualTo(1);
  }

  @Test
  void everyKindOfFaultCanBeDisabled() {
    RunScope nothing =
        RunScope.FULL.withFaults(Duration.ofSeconds(10)).without(RunScope.switches());
    for (long seed = 1; seed <= 20; seed++) {
      SimReport report = Simulator.run(seed, SimOptions.DEFAULT.within(nothing));
      assertThat(report.reached())
          .containsEntry(Coverage.CRASH, 0L)
          .containsEntry(Coverage.PAUSE, 0L)
          .containsEntry(Coverage.SPLIT, 0L)
          .containsEntry(Coverage.DROP, 0L)
          .containsEntry(Coverage.CHANGE_ACCEPTED, 0L);
    }
  }

  @Test
  void unknownKindOfFaultIsRejected() {
    assertThatThrownBy(() -> BUGGY.checkNames(1, RunScope.FULL.without(List.of("floods"))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("unknown kind of fault: floods; known kinds: ", ", churn, ");
  }

  private static Finding firstFinding(SeedRunner runner) {
    return LongStream.rangeClosed(1, 100)
        .mapToObj(seed -> runner.run(seed, RunScope.FULL))
        .flatMap(Optional::stream)
        .findFirst()
        .orElseThrow();
  }
}
