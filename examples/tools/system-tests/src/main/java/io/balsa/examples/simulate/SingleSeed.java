package io.balsa.examples.simulate;

import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.SeedRunner.Result;
import io.balsa.raft.testkit.simulator.SeedRunner.Tracing;
import io.balsa.raft.testkit.simulator.Shrinker;
import java.io.PrintWriter;

/** Runs a single seed. */
record SingleSeed(SeedRunner runner, RunScope scope, Replay replay, PrintWriter out) {
  /** Runs the seed, prints its result, and returns the exit code: 0 if it passed, otherwise 1. */
  int run(long seed, boolean shrink, Tracing tracing) {
    Result result = runner.run(seed, scope, tracing);
    if (result.failure().isPresent()) {
      print(result.failure().get(), shrink, tracing);
      out.println("0 passed, 1 failed");
      return 1;
    }
    result.reached().forEach((situation, times) -> out.printf("%-44s %d%n", situation, times));
    out.printf(
        "seed %d: %d events in %.1f virtual seconds, hash %016x%n",
        seed, result.events(), result.virtualNanos() / 1e9, result.hash());
    out.println("1 passed, 0 failed");
    return 0;
  }

  private void print(Finding found, boolean shrink, Tracing tracing) {
    Finding reported = runner.explain(shrink ? Shrinker.smallest(runner, found) : found);
    out.println(reported.story());
    out.println("Repeat: " + replay.command(reported));
    if (tracing.echo().isEmpty()) {
      out.println("All events and logs: " + replay.command(reported) + " --trace");
    }
    if (!shrink) {
      out.println("Reduce: " + replay.command(reported) + " --shrink");
    }
  }
}
