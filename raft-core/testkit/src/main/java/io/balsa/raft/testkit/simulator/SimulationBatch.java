package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import io.balsa.raft.model.MayGrow;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * Runs batches of seeds in tests. {@link #runFresh} searches for new bugs: it uses new seeds in each build, unless
 * system properties select the seeds. {@link #runFixed} always uses the same seeds, so tests can require that the runs
 * reach certain events.
 *
 * <pre>
 * -Dsim.first=4711           the first seed
 * -Dsim.seeds=1              the number of seeds
 * -Dsim.seconds=4            the duration of faults in each run, in virtual time
 * -Dsim.without=crashes,...  kinds of faults to disable
 * -Dsim.clients=1            the maximum number of clients
 * -Dsim.events=true          add the last events of all nodes to the report of a failure
 * </pre>
 *
 * <p>If a seed fails, the batch prints the failure and searches for a simpler failing run. The second line of the failure's
 * message contains the system properties that reproduce this run.
 */
public final class SimulationBatch {
  private SimulationBatch() {}

  /**
   * The number of times that a batch of runs reached each event and each crash point. Events that never happened are
   * absent.
   */
  @MayGrow
  public record Totals(
      @Internal SortedMap<Coverage, Long> reached, @Internal SortedMap<CrashPoint, Long> crashes) {
    /** Returns a summary. The maps contain the details. */
    @Override
    public String toString() {
      return "reached %d of %d kinds of events; %d crashes at %d different points"
          .formatted(
              reached.size(),
              Coverage.values().length,
              crashes.values().stream().mapToLong(Long::longValue).sum(),
              crashes.size());
    }

    private void add(SimReport report) {
      addAll(report.reached(), reached);
      addAll(report.crashes(), crashes);
    }

    private static <T> void addAll(SortedMap<T, Long> some, SortedMap<T, Long> totals) {
      some.forEach((what, times) -> {
        if (times > 0) {
          totals.merge(what, times, Long::sum);
        }
      });
    }
  }

  /**
   * Runs the given number of seeds and prints the first seed.
   *
   * @return how often the runs reached each event, and how many nodes crashed at each point
   * @throws SimulationFailure for the first seed that fails, reduced to its simplest run
   */
  public static <S extends StateMachine<?>> Totals runFresh(int seeds, SimOptions<S> options) {
    int count = Integer.getInteger("sim.seeds", seeds);
    return runAll(announceFirst(count), count, options.within(scope(options.scope())));
  }

  /** Like {@link #runFresh(int, SimOptions)}, for any simulation. */
  @Internal
  public static void runFresh(int seeds, SeedRunner runner) {
    int count = Integer.getInteger("sim.seeds", seeds);
    long first = announceFirst(count);
    RunScope scope = scope(RunScope.FULL);
    for (long seed = first; seed < first + count; seed++) {
      Optional<SeedRunner.Finding> failure = runner.run(seed, scope);
      if (failure.isPresent()) {
        throw simplify(runner, failure.get());
      }
    }
    runner.checkNames(first, scope);
  }

  private static long announceFirst(int count) {
    long first = Long.getLong("sim.first", System.currentTimeMillis() % 1_000_000_000L * 1_000);
    System.out.println("simulator: " + count + " seeds from -Dsim.first=" + first);
    return first;
  }

  /**
   * Runs the seeds from 1 to {@code seeds} and ignores the system properties.
   *
   * @return how often the runs reached each event, and how many nodes crashed at each point
   * @throws SimulationFailure for the first seed that fails, reduced to its simplest run
   */
  public static <S extends StateMachine<?>> Totals runFixed(int seeds, SimOptions<S> options) {
    return runAll(1, seeds, options);
  }

  private static <S extends StateMachine<?>> Totals runAll(
      long first, int count, SimOptions<S> options) {
    new SimulatorSeeds(options).checkNames(first, options.scope());
    Totals totals = new Totals(new TreeMap<>(), new TreeMap<>());
    for (long seed = first; seed < first + count; seed++) {
      totals.add(run(seed, options));
    }
    return totals;
  }

  private static <S extends StateMachine<?>> SimReport run(long seed, SimOptions<S> options) {
    try {
      return Simulator.run(seed, options);
    } catch (SimulationFailure failure) {
      throw simplify(new SimulatorSeeds(options), failure.finding());
    }
  }

  private static SimulationFailure simplify(SeedRunner seeds, SeedRunner.Finding found) {
    System.out.println("simulator: " + found.report().lines().findFirst().orElseThrow());
    System.out.println("Reproduce with: " + properties(found));
    System.out.println("Simplifying the failing run ...");
    SeedRunner.Finding smallest = seeds.explain(Shrinker.smallest(seeds, found));
    return SimulationFailure.ofSimplest(
        smallest, "Reproduce with: " + properties(smallest), Boolean.getBoolean("sim.events"));
  }

  private static RunScope scope(RunScope given) {
    RunScope scope = given;
    String without = System.getProperty("sim.without", "");
    if (!without.isEmpty()) {
      scope = scope.without(Arrays.asList(without.split(",")));
    }
    if (Boolean.getBoolean("sim.majority-start")) {
      scope = scope.withMajorityStarts();
    }
    return scope
        .withFaults(Duration.ofSeconds(Long.getLong("sim.seconds", scope.faults().toSeconds())))
        .withClientsMax(Integer.getInteger("sim.clients", scope.clientsMax()));
  }

  private static String properties(SeedRunner.Finding finding) {
    StringJoiner properties = new StringJoiner(" -Dsim.", "-Dsim.", "");
    properties.add("first=" + finding.seed()).add("seeds=1");
    finding.scope().settings().forEach((name, value) -> properties.add(name + "=" + value));
    return properties.toString();
  }
}
