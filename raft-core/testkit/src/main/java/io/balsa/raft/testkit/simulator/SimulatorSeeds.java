package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import io.balsa.raft.testkit.world.World;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the seeds of the library's simulator. */
@Internal
public final class SimulatorSeeds extends WorldRunner {
  private final SimOptions<?> options;

  /** @param options the settings of all runs, except for the scope */
  public SimulatorSeeds(SimOptions<?> options) {
    this.options = options;
  }

  /**
   * Searches for different states of two replicas, because these can cause most other failures, also in a client. Repeats the
   * run and compares the states after each command.
   *
   * @return the failure, whose report describes the first difference. If there is none, the unchanged failure
   */
  @Override
  public Finding explain(Finding found) {
    try {
      Simulator.run(found.seed(), options.within(found.scope()).comparingStates());
    } catch (SimulationFailure failure) {
      if (failure.property().equals(StateComparison.PROPERTY)) {
        String consequence = found.report().lines().findFirst().orElseThrow();
        return found.withReport(
            failure.finding().report()
                + FailureReport.line(
                    "consequence", consequence.substring(consequence.indexOf(": ") + 2)));
      }
    }
    return found;
  }

  /** Returns 1, because each run decides on all kinds of faults at its start, and so reveals all their names. */
  @Override
  public int seedsForAllNames() {
    return 1;
  }

  @Override
  public Set<String> reachable() {
    return Stream.concat(
            options.reachable().stream().map(Coverage::name),
            Stream.of(CrashPoint.values()).map(CrashInjector::situation))
        .collect(Collectors.toSet());
  }

  @Override
  protected Optional<Finding> run(World world, RunScope scope) {
    try {
      Simulator.run(world, options.within(scope));
      return Optional.empty();
    } catch (SimulationFailure failure) {
      return Optional.of(failure.finding());
    }
  }
}
