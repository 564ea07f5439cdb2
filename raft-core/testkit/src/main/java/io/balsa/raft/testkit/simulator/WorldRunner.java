package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.World;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Optional;
import java.util.SortedSet;

/** Runs each seed in a new {@link World}. */
@Internal
public abstract class WorldRunner implements SeedRunner {
  protected WorldRunner() {}

  /** Runs the simulation, and returns its failure, if any. */
  protected abstract Optional<Finding> run(World world, RunScope scope);

  /** Runs a simulation whose failures need no further explanation than its events and the exception. */
  protected static Optional<Finding> findFailure(
      World world, RunScope scope, int clients, Runnable simulation) {
    try {
      world.runAndClose(simulation);
      return Optional.empty();
    } catch (RuntimeException | Error e) {
      SortedSet<String> enabled = world.switches().enabled();
      StringWriter events = new StringWriter();
      events.append(world.trace().render()).append("enabled: " + String.join(",", enabled) + "\n");
      e.printStackTrace(new PrintWriter(events));
      String report =
          "seed " + world.seed() + ": " + (e instanceof PropertyViolation ? e.getMessage() : e);
      return Optional.of(
          new Finding(
              world.seed(),
              scope,
              SimulationFailure.property(e),
              report,
              events.toString(),
              enabled,
              clients));
    }
  }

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
