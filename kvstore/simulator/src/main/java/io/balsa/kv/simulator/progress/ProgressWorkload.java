package io.balsa.kv.simulator.progress;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.NodeStatus;
import java.util.List;

/**
 * After the other checks, puts the healed cluster through a {@link Hardship}, and demands progress as clients see it. The bounds
 * follow from the hardship alone, so no rule of the store or the library excuses a failure.
 */
public final class ProgressWorkload implements Workload {
  private static final long NANOS = 20 * SECOND;

  private final StoreRun run;
  private final String name;
  private final Hardship hardship;

  private ProgressWorkload(StoreRun run, String name, Hardship hardship) {
    this.run = run;
    this.name = name;
    this.hardship = hardship;
    run.machines().keepUsualPace();
    run.exclude(List.of("left-behind")); // Its leaders keep no entries for late followers.
  }

  public static Workload withSlowDisks(StoreRun run) {
    return new ProgressWorkload(run, "slow disks", Hardship::slowDisks);
  }

  public static Workload withLateFollowers(StoreRun run) {
    return new ProgressWorkload(run, "late followers", Hardship::lateFollowers);
  }

  public static Workload withOverload(StoreRun run) {
    return new ProgressWorkload(run, "overload", Hardship::overload);
  }

  @Override
  public void check() {
    awaitRest();
    SteadyClients clients = new SteadyClients(run, name);
    clients.start();
    run.whileUnstable(() -> {
      run.world().trace().note("run", name);
      hardship.begin(run, run.world().random(name), NANOS);
      for (long end = run.now() + NANOS; run.now() < end; ) {
        run.sleep(100 * MILLI);
        clients.checkProgress();
      }
      clients.finish();
      awaitRest();
    });
    run.reach("progress with " + name);
  }

  /** Waits until all members have stored and applied the leader's log. */
  private void awaitRest() {
    SimCluster cluster = run.cluster();
    run.awaitNone(() -> {
      long last =
          cluster
              .leader()
              .flatMap(SimCluster::status)
              .map(NodeStatus::lastIndex)
              .orElse(Long.MAX_VALUE);
      return cluster.healthy().stream()
          .filter(member -> !hasReached(member, last))
          .findFirst()
          .map(member -> member + " doesn't catch up");
    });
  }

  private static boolean hasReached(SimMember member, long index) {
    return member.isReady()
        && SimCluster.status(member)
            .filter(node -> Math.min(node.appliedIndex(), node.persistedIndex()) >= index)
            .isPresent();
  }
}
