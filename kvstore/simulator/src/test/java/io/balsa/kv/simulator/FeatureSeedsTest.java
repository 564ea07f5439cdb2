package io.balsa.kv.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.simulator.archive.ArchiveWorkload;
import io.balsa.kv.simulator.fault.Faults;
import io.balsa.kv.simulator.lease.LeaseWorkload;
import io.balsa.kv.simulator.lease.LongStall;
import io.balsa.kv.simulator.lease.ShortTerms;
import io.balsa.kv.simulator.lock.LockWorkload;
import io.balsa.kv.simulator.operator.Caretaker;
import io.balsa.kv.simulator.oracle.LivenessOracle;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.standby.StandbyWorkload;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class FeatureSeedsTest {
  @Test
  void promotedStandbyServesLeasesAndLocks() {
    Set<String> reached = new TreeSet<>();
    for (long seed = 1; seed <= 3; seed++) {
      try (World world = new World(seed)) {
        StoreRun run = new StoreRun(world, RunScope.FULL);
        run.add(new LivenessOracle(run));
        run.add(new LeaseWorkload(run));
        run.add(new LockWorkload(run));
        run.add(new StandbyWorkload(run));
        run.add(new Caretaker(run));
        run.add(new Faults(run));
        run.add(new LongStall(run));
        run.add(new ShortTerms(run));
        run.execute();
        reached.addAll(world.reached().keySet());
      }
    }
    assertThat(reached)
        .contains(
            "lease renewed",
            "lease renewed in a long stall",
            "lease expired",
            "lease expired in short terms",
            "followed events staged",
            "lock granted",
            "leader observed");
  }

  @Test
  void secondSiteContinuesTheArchivedHistory() {
    Set<String> reached = new TreeSet<>();
    List<String> wanted =
        List.of(
            "moment restored",
            "archive expired",
            "archive followed",
            "archive's standby promoted",
            "cluster restored from the archive",
            "archive moved",
            "rehearsal",
            "archive taken over");
    for (long seed = 1; seed <= 30 && !reached.containsAll(wanted); seed++) {
      try (World world = new World(seed)) {
        StoreRun run = new StoreRun(world, RunScope.FULL);
        run.add(new LivenessOracle(run));
        run.add(new LeaseWorkload(run));
        run.add(new ArchiveWorkload(run));
        run.execute();
        reached.addAll(world.reached().keySet());
      }
    }
    assertThat(reached).containsAll(wanted);
  }
}
