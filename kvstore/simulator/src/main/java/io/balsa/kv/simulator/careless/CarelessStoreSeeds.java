package io.balsa.kv.simulator.careless;

import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.WorldRunner;
import io.balsa.raft.testkit.world.World;
import java.util.Optional;

/**
 * Runs the seeds that simulate an operator's mistakes. They have clusters of their own, because the mistakes can lose
 * acknowledged writes.
 */
public final class CarelessStoreSeeds extends WorldRunner {
  @Override
  protected Optional<Finding> run(World world, RunScope scope) {
    return findFailure(world, scope, 1, () -> makeMistakes(new StoreRun(world, scope)));
  }

  /** Blocks until the run has ended, and throws its first failure. */
  public static void makeMistakes(StoreRun run) {
    if (run.enables("restores", 25)) {
      new Restores(run).run();
    } else if (run.enables("emptied", 33)) {
      new EmptiedMembers(run).run();
    } else if (run.random().nextInt(4) == 0) {
      new Relocations(run).run();
    } else {
      new DataLosses(run).run();
    }
  }
}
