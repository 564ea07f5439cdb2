package io.balsa.kv.simulator;

import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;

/** Runs whole members of the store with the workloads, faults and oracles that a seed chooses. */
public final class StoreSimulator {
  private StoreSimulator() {}

  /** Blocks until the run has ended, and throws its first failure. */
  public static void run(World world, RunScope scope) {
    StoreRun run = new StoreRun(world, scope);
    Workloads.addTo(run);
    run.execute();
  }
}
