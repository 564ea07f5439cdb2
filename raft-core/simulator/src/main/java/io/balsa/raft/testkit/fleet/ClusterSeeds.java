package io.balsa.raft.testkit.fleet;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.WorldRunner;
import io.balsa.raft.testkit.world.World;
import java.util.Optional;
import java.util.Set;

/** Runs the seeds of the simulation of whole clusters, for batches, the shrinker and the search for planted bugs. */
public final class ClusterSeeds extends WorldRunner {
  @Override
  protected Optional<Finding> run(World world, RunScope scope) {
    int clients = Math.min(2, scope.clientsMax());
    return findFailure(
        world,
        scope,
        clients,
        () -> new ClusterRun(new Fleet(world), clients).run(scope.faults().toNanos()));
  }

  @Override
  public Set<String> reachable() {
    return Set.of(
        "ALL_REPLICAS_WRONG",
        "CALL_REFUSED",
        "COMMAND_ACKNOWLEDGED",
        "DIRECTORY_OF_OTHER_HOST_REFUSED",
        "DIRECTORY_REPAIRED",
        "EARLIER_DIRECTORY_RETURNED",
        "FOREIGN_DIRECTORY_RUNS",
        "GROUP_FAILED",
        "GROUP_IMPORTED",
        "GROUP_RECOVERED",
        "GROUP_REPLACED",
        "EVENT_DELIVERED",
        "EVENT_GAP",
        "GROUP_RESTORED",
        "LOCK_ACQUIRED",
        "LOCK_ACQUIRED_AFTER_LOST_GRANT",
        "LOCK_ACQUIRED_AFTER_RECOVERY",
        "LOCK_LOST",
        "LOCK_REVOKED",
        "MINORITY_OF_DISKS_LOST",
        "MOVE_DECLARED",
        "NEW_COMMAND_APPLIED",
        "READY_WITHOUT_RECOVERY",
        "REFILL_ALLOWED",
        "REPLICA_REPAIRED",
        "RESTORE_ADMITS_LOSS",
        "RESTORE_COMPLETE",
        "RESTORE_FAILED");
  }
}
