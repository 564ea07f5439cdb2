package io.balsa.examples.simulate;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.SeedRunner.Tracing;
import io.balsa.raft.testkit.simulator.Shrinker;
import io.balsa.raft.testkit.zoo.Patch;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/** Runs the simulators on planted bugs, to verify that they detect them. */
final class BugHunt {
  private final RunScope scope;
  private final Seeds seeds;
  private final PrintWriter out;

  /** For each run that was checked, whether it also fails without a planted bug. Such a failure doesn't count as detecting a bug. */
  private final Map<Run, Boolean> failsAnyway = new HashMap<>();

  private record Run(Workload workload, long seed) {}

  BugHunt(RunScope scope, Seeds seeds, PrintWriter out) {
    this.scope = scope;
    this.seeds = seeds;
    this.out = out;
  }

  static void list(List<PlantedBug> bugs, PrintWriter out) {
    out.printf("%-52s %-9s %s%n", "BUG", "WORKLOAD", "EFFECT");
    bugs.forEach(
        bug -> out.printf("%-52s %-9s %s%n", bug.name(), bug.workload(), bug.explanation()));
  }

  /** Prints the run that detects the bug, and returns the exit code. */
  int one(PlantedBug bug, boolean shrink, Tracing tracing) {
    Patch patch = new Patch(bug);
    Optional<Finding> found =
        search(bug, patch, seeds, tracing)
            .map(first ->
                patch.apply(
                    Workload.of(bug),
                    runner -> runner.explain(shrink ? Shrinker.smallest(runner, first) : first)));
    found.ifPresent(finding -> out.println(finding.story()));
    out.println(verdict(bug, found));
    found.ifPresent(finding ->
        out.println("Repeat: " + new Replay("--bug " + bug.name() + " ").command(finding)));
    return found.isPresent() ? 0 : 1;
  }

  /**
   * Prints a line for each bug, and returns the exit code. A seed that fails without a bug is a failure too.
   *
   * @param known has the seeds to try first, and receives those that detect a bug. An outdated one costs only its run
   */
  int all(List<PlantedBug> bugs, SeedCache known) {
    List<String> missed = new ArrayList<>();
    for (PlantedBug bug : bugs) {
      long startedAt = System.nanoTime();
      Optional<Finding> found = Optional.empty();
      try {
        Patch patch = new Patch(bug);
        found =
            known
                .seedOf(bug)
                .filter(seeds::contains)
                .flatMap(seed -> search(bug, patch, new Seeds(seed, 1, 1), Tracing.NONE))
                .or(() -> search(bug, patch, seeds, Tracing.NONE));
        found.ifPresent(finding -> known.record(bug, finding.seed()));
        out.printf("%s (%.1f s)%n", verdict(bug, found), (System.nanoTime() - startedAt) / 1e9);
      } catch (IllegalStateException e) {
        out.println(bug.name() + " can't be planted: " + e.getMessage());
      }
      if (found.isEmpty()) {
        missed.add(bug.name());
      }
    }
    out.println(
        missed.isEmpty()
            ? "all " + bugs.size() + " bugs were detected"
            : "not detected: " + String.join(",", missed));
    return missed.isEmpty() && !failsAnyway.containsValue(true) ? 0 : 1;
  }

  /** Returns the lowest seed that fails with the bug and passes without it. */
  private Optional<Finding> search(PlantedBug bug, Patch patch, Seeds range, Tracing tracing) {
    Workload workload = Workload.of(bug);
    Optional<Finding> found = Optional.empty();
    do {
      Seeds rest = found.map(useless -> range.after(useless.seed())).orElse(range);
      found = patch.apply(workload, runner -> firstFailure(workload, runner, rest, tracing));
    } while (found.isPresent()
        && failsAnyway.computeIfAbsent(new Run(workload, found.get().seed()), this::fails));
    return found;
  }

  private Optional<Finding> firstFailure(
      Workload workload, SeedRunner runner, Seeds rest, Tracing tracing) {
    Map<Long, Finding> found = new ConcurrentSkipListMap<>();
    rest.runWhile(seed -> {
      if (!failsAnyway.getOrDefault(new Run(workload, seed), false)) {
        runner.run(seed, scope, tracing).failure().ifPresent(failure -> found.put(seed, failure));
      }
      return found.isEmpty();
    });
    return found.values().stream().findFirst();
  }

  private boolean fails(Run run) {
    Optional<Finding> failure = run.workload().get().run(run.seed(), scope);
    failure.ifPresent(found ->
        out.println(
            found.property()
                + " is violated without a planted bug: "
                + run.workload().replay().command(found)));
    return failure.isPresent();
  }

  private String verdict(PlantedBug bug, Optional<Finding> found) {
    return bug.name()
        + found
            .map(first -> " was detected: seed " + first.seed() + " violates " + first.property())
            .orElse(
                " was not detected by " + seeds.count() + " seeds starting at " + seeds.first());
  }
}
