package io.balsa.raft.testkit.simulator;

import io.balsa.raft.testkit.world.World;
import java.util.Optional;

/** Runs each seed in a new {@link World}. */
public abstract class WorldRunner implements SeedRunner {
  protected WorldRunner() {}

  /** Runs the simulation, and returns its failure, if any. */
  protected abstract Optional<Finding> run(World world, RunScope scope);

  @Override
  public final Result run(long seed, RunScope scope, Tracing tracing) {
    try (World world = new World(seed, scope.without())) {
      tracing.echo().ifPresent(world.trace()::echoTo);
      if (tracing.hashesText()) {
        world.trace().hashText();
      }
      Optional<Finding> failure = run(world, scope);
      return new Result(
          world.trace().hash(),
          world.events(),
          world.now(),
          world.reached(),
          world.switches().names(),
          failure);
    }
  }
}
