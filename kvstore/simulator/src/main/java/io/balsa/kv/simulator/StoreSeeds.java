package io.balsa.kv.simulator;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.WorldRunner;
import io.balsa.raft.testkit.world.World;
import java.util.Optional;

/** Runs the seeds of the {@link StoreSimulator} for batches, the shrinker and the search for planted bugs. */
public final class StoreSeeds extends WorldRunner {
  /** The shrinker tries fewer clients per workload than this. */
  private static final int CLIENTS = 4;

  @Override
  protected Optional<Finding> run(World world, RunScope scope) {
    int clients = Math.min(CLIENTS, scope.clientsMax());
    return findFailure(world, scope, clients, () -> StoreSimulator.run(world, scope));
  }
}
