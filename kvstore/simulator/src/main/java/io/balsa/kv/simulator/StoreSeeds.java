package io.balsa.kv.simulator;

import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SimulationFailure;
import io.balsa.raft.testkit.simulator.WorldRunner;
import io.balsa.raft.testkit.world.World;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Optional;
import java.util.SortedSet;

/** Runs the seeds of the {@link StoreSimulator} for batches, the shrinker and the search for planted bugs. */
public final class StoreSeeds extends WorldRunner {
  /** The shrinker tries fewer clients per workload than this. */
  private static final int CLIENTS = 4;

  @Override
  protected Optional<Finding> run(World world, RunScope scope) {
    try {
      world.runAndClose(() -> StoreSimulator.run(world, scope));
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
              Math.min(CLIENTS, scope.clientsMax())));
    }
  }
}
