package io.balsa.kv.simulator;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.WorldRunner;
import io.balsa.raft.testkit.world.World;
import java.util.Optional;

/** Runs the seeds of the {@link StoreSimulator} for batches, the shrinker and the search for planted bugs. */
public final class StoreSeeds extends WorldRunner {
  /** When a failing run is minimized, only client counts per workload below this number are tried. */
  private static final int CLIENTS = 4;

  @Override
  protected Optional<Finding> run(World world, RunScope scope) {
    int clients = Math.min(CLIENTS, scope.clientsMax());
    return findFailure(world, scope, clients, () -> StoreSimulator.run(world, scope));
  }
}
