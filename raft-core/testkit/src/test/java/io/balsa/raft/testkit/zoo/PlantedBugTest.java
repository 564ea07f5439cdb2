package io.balsa.raft.testkit.zoo;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the simulator detects planted bugs: a few in each build from {@code -Dzoo.first} on, or all with
 * {@code -Dzoo.all=true}.
 */
final class PlantedBugTest {
  private static final boolean HUNT_ALL = Boolean.getBoolean("zoo.all");
  private static final int BUGS_PER_BUILD = 6;
  private static final int SEEDS_MAX = 2_000;

  /** Bugs that take minutes to detect, which only {@code -Dzoo.all=true} runs. */
  private static final Set<String> RARE =
      Set.of(
          "VOTE_FORGOTTEN",
          "READ_IDS_REUSED",
          "CLOCKS_WORSE_THAN_DECLARED",
          "CORE_OLDER_TERM_COMMITTED_BY_COUNTING",
          "CORE_OLD_VOTES_COUNTED",
          "CORE_NO_CHECK_QUORUM",
          "CORE_PERSISTED_BY_INDEX",
          "CORE_REJECTED_PROPOSAL_APPENDED_LATER",
          "CORE_NO_SNAPSHOT_AFTER_COMPACTION",
          "CORE_OLD_SNAPSHOT_INSTALLED",
          "CORE_SNAPSHOT_KEEPS_CONFLICTING_TAIL",
          "CORE_BLANK_NODE_READMITTED_AS_VOTER",
          "CORE_LEARNER_ACKS_COUNT_AFTER_PROMOTION",
          "CORE_BLANK_NODE_VOTES_BY_PARTIAL_LOG",
          "CORE_LEASE_KEPT_IN_TRANSFER",
          "CORE_LEASE_OF_A_MINORITY",
          "CORE_LEASE_IGNORES_DRIFT",
          "CORE_QUIESCES_WITH_LAGGING_FOLLOWER",
          "CORE_WITNESS_AWAITS_NEWEST_MEMBERSHIP",
          "CORE_WOKEN_FOLLOWER_TIMES_OUT");

  private static List<DetectableBug> selectedBugs() {
    List<DetectableBug> all = DetectableBug.all();
    if (HUNT_ALL) {
      return all;
    }
    List<DetectableBug> common = all.stream().filter(bug -> !RARE.contains(bug.name())).toList();
    int first = Integer.getInteger("zoo.first", (int) (System.currentTimeMillis() % common.size()));
    System.out.println("zoo: " + BUGS_PER_BUILD + " bugs from -Dzoo.first=" + first);
    return IntStream.range(first, first + BUGS_PER_BUILD)
        .mapToObj(i -> common.get(i % common.size()))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("selectedBugs")
  void simulatorDetectsBug(DetectableBug bug) {
    assertThat(new BugSearch(bug.runner().get(), 1, SEEDS_MAX, RunScope.FULL).run(1))
        .as("%s: %s", bug.name(), bug.explanation())
        .isPresent()
        .hasValueSatisfying(
            found ->
                System.out.println(
                    bug.name()
                        + " is detected by seed "
                        + found.seed()
                        + " as "
                        + found.property()));
  }

  @Test
  void everyPatchApplies() {
    List<String> broken = new ArrayList<>();
    for (CoreBug bug : CoreBug.all()) {
      try {
        assertThat(PatchedSources.patched(bug)).isNotEmpty();
      } catch (IllegalStateException e) {
        broken.add(bug.name() + ": " + e.getMessage());
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void namesAreUnique() {
    List<String> names = DetectableBug.all().stream().map(DetectableBug::name).toList();
    assertThat(names).hasSameSizeAs(new TreeSet<>(names)).containsAll(RARE);
  }

  @Test
  void unpatchedCorePasses() {
    SeedRunner healthy = PatchedCore.with(new CoreBug("NONE", "nothing is changed", List.of()));
    for (long seed = 1; seed <= 10; seed++) {
      assertThat(healthy.run(seed, RunScope.FULL.withFaults(Duration.ofSeconds(10)))).isEmpty();
    }
  }
}
