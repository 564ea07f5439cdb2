package io.balsa.examples.simulate;

import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.Shrinker;
import io.balsa.raft.testkit.zoo.BugSearch;
import io.balsa.raft.testkit.zoo.DetectableBug;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs the simulator on planted bugs, to verify that the simulator detects them. */
final class BugHunt {
  private final RunScope scope;
  private final PrintWriter out;

  BugHunt(RunScope scope, PrintWriter out) {
    this.scope = scope;
    this.out = out;
  }

  /** Prints each bug with its effect, the property that detects it, and the number of seeds that were needed. */
  static void list(PrintWriter out) {
    Map<String, DetectionRecord> records = DetectionRecord.read(Trees.repository());
    out.printf("%-44s %-26s %6s  %s%n", "BUG", "DETECTED BY", "SEEDS", "EFFECT");
    for (DetectableBug bug : DetectableBug.all()) {
      DetectionRecord last = records.getOrDefault(bug.name(), DetectionRecord.NONE);
      out.printf(
          "%-44s %-26s %6s  %s%n", bug.name(), last.foundBy(), last.seeds(), bug.explanation());
    }
  }

  /** Returns the exit code. */
  int one(DetectableBug bug, long first, long seeds, int jobs, boolean shrink) {
    SeedRunner runner = bug.runner().get();
    Optional<Finding> found = new BugSearch(runner, first, seeds, scope).run(jobs);
    if (found.isPresent()) {
      Finding finding =
          runner.explain(shrink ? Shrinker.smallest(runner, found.get()) : found.get());
      out.println(finding.story());
      printDetected(bug, finding);
      return 0;
    }
    printMissed(bug, first, seeds);
    return 1;
  }

  /** Returns the exit code. */
  int all(long first, long seeds, int jobs) {
    List<String> missed = new ArrayList<>();
    for (DetectableBug bug : DetectableBug.all()) {
      Optional<Finding> found = new BugSearch(bug.runner().get(), first, seeds, scope).run(jobs);
      if (found.isPresent()) {
        printDetected(bug, found.get());
      } else {
        printMissed(bug, first, seeds);
        missed.add(bug.name());
      }
    }
    out.println(missed.isEmpty() ? "all bugs were detected" : "not detected: " + missed);
    return missed.isEmpty() ? 0 : 1;
  }

  private void printDetected(DetectableBug bug, Finding found) {
    out.printf(
        "%s was detected: seed %d violates %s%n", bug.name(), found.seed(), found.property());
    out.println("Repeat: " + new Replay("--bug " + bug.name() + " ").command(found));
  }

  private void printMissed(DetectableBug bug, long first, long seeds) {
    out.printf("%s was not detected by %d seeds starting at %d%n", bug.name(), seeds, first);
  }
}
