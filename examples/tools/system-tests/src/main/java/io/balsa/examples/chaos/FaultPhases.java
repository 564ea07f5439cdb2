package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.cluster.Supervisor;
import io.balsa.examples.chaos.fault.FailpointFaults;
import io.balsa.examples.chaos.fault.Fault;
import io.balsa.examples.chaos.fault.FaultContext;
import io.balsa.examples.chaos.fault.Nemesis;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/** The phases of a run while its clients work: warm-up, faults, and a time without faults. Single-threaded. */
final class FaultPhases {
  private static final Duration WARM_UP = Duration.ofSeconds(4);

  private static final Duration FAULT_FREE = Duration.ofSeconds(6);

  private final ChaosPlan plan;
  private final FaultContext world;
  private final Recorder recorder;
  private final List<Fault> faults;
  private final Nemesis nemesis;

  FaultPhases(ChaosPlan plan, FaultContext world, Recorder recorder) {
    this.plan = plan;
    this.world = world;
    this.recorder = recorder;
    this.faults = available();
    this.nemesis = new Nemesis(world, faults, plan.seed(), recorder);
  }

  /** Returns whether the cluster has recovered from each fault. */
  Verdict run(Runnable endClients) {
    Cluster cluster = world.cluster();
    recorder.phase("warm-up");
    cluster.runFor(WARM_UP);
    Findings liveness = new Findings("liveness", world::log);
    if (plan.failpoints()) {
      world.supervisor().setStartOptions(someWithFailpoints(new SplittableRandom(plan.seed() + 2)));
    }
    try {
      nemesis.run(faults.isEmpty() ? Duration.ZERO : plan.time());
      if (faults.isEmpty()) {
        cluster.runFor(plan.time());
      }
      recorder.phase("fault-free");
      world.disarm();
      world.restore();
      world.repairUnnoticedDamage();
      cluster.runFor(FAULT_FREE);
      nemesis.counts().values().forEach(count -> liveness.checked());
    } catch (HarnessException e) {
      failIfClosed(cluster);
      liveness.violated(String.valueOf(e.getMessage()));
    }
    endClients.run();
    recorder.phase("end");
    return Verdict.of(liveness);
  }

  /** Returns the report. Adds the verdict on the members' exits, which must include those during the other checks. */
  ChaosReport report(Resources resources, List<Verdict> others) {
    List<Verdict> verdicts = new ArrayList<>(others);
    verdicts.add(world.supervisor().exits().verdict());
    failIfClosed(world.cluster());
    Map<String, Recorder.Tally> tallies = recorder.tallies();
    tallies.remove("start");
    tallies.remove("end");
    return new ChaosReport(tallies, nemesis.counts(), resources.peaks(), verdicts);
  }

  private static Supplier<Supervisor.Start> someWithFailpoints(SplittableRandom random) {
    return () ->
        random.nextInt(3) == 0 ? FailpointFaults.armed(random.split()) : Supervisor.Start.PLAIN;
  }

  private List<Fault> available() {
    List<Fault> available = new ArrayList<>();
    for (Fault fault : new LinkedHashSet<>(plan.faults())) {
      if (!fault.isPossible().test(world)) {
        world.log("skipping fault " + fault.name() + ": it needs " + fault.requirement());
      } else {
        plan.faults().stream().filter(fault::equals).forEach(available::add);
      }
    }
    return available;
  }

  static void failIfClosed(Cluster cluster) {
    if (cluster.isClosed()) {
      throw new HarnessException("interrupted");
    }
  }
}
