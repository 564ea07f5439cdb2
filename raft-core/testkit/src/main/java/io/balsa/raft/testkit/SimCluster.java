package io.balsa.raft.testkit;

import io.balsa.raft.model.Internal;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.machine.ApplicationRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SimulationBatch;
import io.balsa.raft.testkit.simulator.WorldRunner;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Runs an application on three real servers and any number of real clients, with simulated time, network and disks. A test
 * is a script, which runs once for each seed:
 *
 * <pre>{@code
 * SimCluster.runFresh(20, cluster -> {
 *   cluster.startHosts(host -> host.group("jobs", ReplicatedObject.hosting(JobQueue.class, Jobs::new)));
 *   cluster.startClient("producer", process -> process.repeat(Duration.ofSeconds(1), () -> addJob(process.client())));
 *   cluster.startClient("worker", process -> startWorker(process.client()));
 *   cluster.runWithFaults();
 *   cluster.eventually(client -> assertThat(unfinishedJobs(client)).isEmpty());
 * });
 * }</pre>
 *
 * <p>A run fails if an assertion fails in any process, if a replica stops or diverges, or if the cluster doesn't become ready after
 * the faults. Only one thread runs at a time, so the script and the programs can share variables without locks. Only the
 * script calls the methods of this class.
 */
public final class SimCluster {
  private final World world;
  private final ApplicationRun run;
  private final long faultNanos;
  private final List<SimClient> busy = new ArrayList<>();

  private SimCluster(World world, ApplicationRun run, RunScope scope) {
    this.world = world;
    this.run = run;
    this.faultNanos = scope.faults().toNanos();
  }

  /**
   * Runs the script with this number of new seeds, or with those that the properties of {@link SimulationBatch} select.
   *
   * @throws AssertionError for the first seed that fails. The message tells how to repeat its simplest run
   */
  public static void runFresh(int seeds, Consumer<SimCluster> script) {
    SimulationBatch.runFresh(seeds, runner(script));
  }

  /**
   * Runs the script with one seed, which gives the same run until the application or the library changes.
   *
   * @throws AssertionError if the run fails, with its last events
   */
  public static void run(long seed, Consumer<SimCluster> script) {
    Optional<SeedRunner.Finding> failure = runner(script).run(seed, RunScope.FULL);
    if (failure.isPresent()) {
      throw new AssertionError(failure.get().story());
    }
  }

  /**
   * Returns the script as a workload for the simulator's command line. A large batch of seeds fails unless it has {@linkplain
   * #reached reached} each of the situations.
   */
  @Internal
  public static SeedRunner runner(Consumer<SimCluster> script, String... situations) {
    return new WorldRunner() {
      @Override
      public Set<String> reachable() {
        return Set.of(situations);
      }

      @Override
      protected Optional<Finding> run(World world, RunScope scope) {
        try (ApplicationRun run = new ApplicationRun(world)) {
          return findFailure(
              world,
              scope,
              1,
              () -> {
                script.accept(new SimCluster(world, run, scope));
                run.finish();
              });
        }
      }
    };
  }

  /**
   * Starts and bootstraps the servers, and waits until they are ready.
   *
   * @param application declares the groups, at each start of a host. The seed has chosen the other settings; the network, the
   *     environment and the log store can't be replaced. State machines get real directories, and their {@code close} must be idempotent
   */
  public void startHosts(Consumer<RaftServer.Builder> application) {
    run.startHosts(application);
  }

  /** Starts a program in a process of its own, and again after each crash. Doesn't block. */
  public void startClient(String name, SimClient.Program program) {
    run.startClient(
        name, (process, client) -> new SimClient(process, client, run, busy).start(program));
  }

  /**
   * Lets 30 virtual seconds pass with crashes, pauses, partitions and full disks. Then ends the faults and the clients'
   * {@linkplain SimClient#repeat steps}, and waits until the cluster is ready. Subscribers and workers continue.
   */
  public void runWithFaults() {
    run.runWithFaults(faultNanos);
    awaitSteps();
  }

  /**
   * Like {@link #runWithFaults}, while an operator upgrades some or all hosts, takes them back to the former release, upgrades all,
   * and finalizes the upgrade. The clients and the faults then continue for a while.
   *
   * @param nextRelease declares the groups, as in {@link #startHosts}
   */
  public void upgradeWithFaults(Consumer<RaftServer.Builder> nextRelease) {
    run.upgradeWithFaults(nextRelease, faultNanos);
    awaitSteps();
  }

  private void awaitSteps() {
    if (!world.await(busy::isEmpty, 120 * World.SECOND)) {
      throw new PropertyViolation(
          "Termination",
          busy.get(0).name() + " is still in its program or a step, two minutes after the faults");
    }
  }

  /** Runs an action with a client that never crashes, and waits for it. To wait for a future, use {@code client.runtime().join}. */
  public void call(Consumer<RaftClient> action) {
    run.call(action);
  }

  /** Like {@link #call}, but repeats the check while it throws an {@link AssertionError}, for up to two virtual minutes. */
  public void eventually(Consumer<RaftClient> check) {
    run.eventually(check);
  }

  /** Returns whether this run uses a variant of the test, as about half of the seeds do. A failing run is simplified by turning variants off. */
  public boolean sometimes(String variant) {
    return world.isEnabled(variant, 0.5);
  }

  /** Counts a situation and adds it to the run's events, to show that the runs reach it. Programs may call this method too. */
  @Internal
  public void reached(String situation) {
    world.trace().note(World.currentProcess().map(SimProcess::host).orElse("test"), situation);
    world.reached(situation);
  }
}
