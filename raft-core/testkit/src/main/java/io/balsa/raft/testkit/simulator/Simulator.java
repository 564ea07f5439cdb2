package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Runs complete clusters in virtual time, one seed at a time. The same seed and options produce the same sequence of
 * events on every JVM.
 *
 * <pre>
 * warm-up ─► faults ─► heal a random majority: progress? stable term? ─► heal all: convergence? ─► quiescence? ─► check the clients' history
 * </pre>
 *
 * <p>Stateless. Several threads can run seeds at the same time.
 */
public final class Simulator {

  private Simulator() {}

  /** @throws SimulationFailure if a property is violated, or if the state machine or the workload throws an exception */
  public static <S extends StateMachine<?>> SimReport run(long seed, SimOptions<S> options) {

    return run(new World(seed, options.scope().without()), options);
  }

  /** Runs in a new world, and closes it. */
  static <S extends StateMachine<?>> SimReport run(World world, SimOptions<S> options) {
    try (Machines<S> machines = new Machines<>(options.subject())) {
      return run(world, options, machines);
    }
  }

  private static <S extends StateMachine<?>> SimReport run(
      World world, SimOptions<S> options, Machines<S> machines) {
    long seed = world.seed();
    Optional<Simulation<S>> simulation = Optional.empty();
    try (world) {
      if (options.wires().isEmpty()) {
        world.switches().disable(List.of("wire", "flips"));
      }
      if (options.textHash()) {
        world.trace().hashText();
      }
      simulation = Optional.of(new Simulation<>(world, options, machines));
      world.runAndClose(new Run<>(simulation.get(), options)::run);
    } catch (RuntimeException | Error e) {
      throw SimulationFailure.of(describe(seed, options, machines, e, simulation), e);
    }
    Simulation<S> done = simulation.get();
    return new SimReport(
        seed,
        done.trace().hash(),
        done.world().events(),
        done.world().now(),
        done.invariants().committed().lastIndex(),
        done.reached(),
        done.crashPoints().crashes());
  }

  /** @param simulation the failed run, or empty if the failure has prevented its start */
  private static <S extends StateMachine<?>> SeedRunner.Finding describe(
      long seed,
      SimOptions<S> options,
      Machines<S> machines,
      Throwable failure,
      Optional<Simulation<S>> simulation) {
    List<Entry> log = simulation.map(s -> s.invariants().committed().entries()).orElse(List.of());
    return new SeedRunner.Finding(
        seed,
        options.scope(),
        SimulationFailure.property(failure),
        "seed " + seed + ": " + FailureReport.of(failure, machines, log),
        simulation.map(s -> s.trace().render() + s.describe()).orElse(""),
        simulation.map(s -> s.swarm().enabledFaults()).orElseGet(TreeSet::new),
        Math.max(
            simulation.map(s -> s.swarm().clients).orElse(1),
            SessionClients.countMax(options.subject())));
  }
}
