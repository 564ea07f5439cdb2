package io.balsa.kv.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.simulator.upgrade.NextBuild;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.zoo.Patch;
import io.balsa.raft.testkit.zoo.PatchCompiler;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class NextBuildTest {
  private static final Patch NEXT_BUILD = new Patch(NextBuild.SIMULATED.edits());
  private static final List<String> WANTED =
      List.of("member upgraded", "member rolled back", "finalization refused", "upgrade finalized");

  /** Supplies the seed runner of the patched build. Public, because that copy is in another class loader. */
  public enum Store implements Supplier<SeedRunner> {
    SEEDS,
    LEFT_OUT_MEMBER;

    @Override
    public SeedRunner get() {
      return this == SEEDS ? new StoreSeeds() : new LeftOutMember();
    }
  }

  @Test
  void membersGoForwardAndBackAndFinalize() {
    assertThat(NEXT_BUILD.apply(Store.SEEDS, NextBuildTest::reached)).containsAll(WANTED);
  }

  private static Set<String> reached(SeedRunner runner) {
    Set<String> reached = new TreeSet<>();
    for (long seed = 1; seed <= 30 && !reached.containsAll(WANTED); seed++) {
      SeedRunner.Result result = runner.run(seed, RunScope.FULL, SeedRunner.Tracing.NONE);
      assertThat(result.failure().map(SeedRunner.Finding::report)).isEmpty();
      reached.addAll(result.reached().keySet());
    }
    return reached;
  }

  @Test
  void removedMemberWithTheOldBuildStopsAtTheFinalization() {
    SeedRunner.Result result =
        NEXT_BUILD.apply(
            Store.LEFT_OUT_MEMBER, runner -> runner.run(1, RunScope.FULL, SeedRunner.Tracing.NONE));

    assertThat(result.failure().map(SeedRunner.Finding::report)).isEmpty();
    assertThat(result.reached())
        .containsKeys("removed member left out of the upgrade", "exit-FAILED");
  }

  @Test
  void editsForRealProcessesCompile() {
    assertThat(PatchCompiler.compile(NextBuild.REAL.edits())).isNotEmpty();
  }
}
