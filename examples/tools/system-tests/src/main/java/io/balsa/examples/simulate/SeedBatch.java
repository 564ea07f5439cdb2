package io.balsa.examples.simulate;

import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.SeedRunner.Result;
import io.balsa.raft.testkit.simulator.SeedRunner.Tracing;
import io.balsa.raft.testkit.simulator.Shrinker;
import java.io.PrintWriter;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs many seeds on several threads, and continues after failures. An instance can be used only once. */
final class SeedBatch {
  private static final long FULL_COVERAGE_SEEDS = 1_000;
  private static final long PROGRESS_NANOS = 5_000_000_000L;

  private final SeedRunner runner;
  private final RunScope scope;
  private final Replay replay;
  private final PrintWriter out;
  private final long startedAt = System.nanoTime();

  // The following fields are guarded by the monitor of this object.
  private final SortedMap<String, Long> reached = new TreeMap<>();
  private final SortedMap<String, SortedSet<Long>> failuresByProperty = new TreeMap<>();
  private long done;
  private long failed;
  private long events;
  private long virtualNanos;
  private long progressAt = startedAt + PROGRESS_NANOS;

  SeedBatch(SeedRunner runner, RunScope scope, Replay replay, PrintWriter out) {
    this.runner = runner;
    this.scope = scope;
    this.replay = replay;
    this.out = out;
  }

  /**
   * Returns the exit code.
   *
   * @param shrink whether to reduce the first failure and print its events
   */
  int run(Seeds seeds, boolean shrink) {
    out.printf(
        "%d seeds starting at %d, %d in parallel%n", seeds.count(), seeds.first(), seeds.jobs());
    ExitHook interrupted =
        new ExitHook(
            "simulate-interrupted",
            () -> {
              out.println("interrupted");
              printSummary();
            });
    interrupted.register();
    AtomicBoolean shrinksNext = new AtomicBoolean(shrink);
    try {
      seeds.runWhile(seed -> {
        Result result = runner.run(seed, scope, Tracing.NONE);
        add(result, seeds.count());
        if (result.failure().isPresent() && shrinksNext.getAndSet(false)) {
          Finding smallest = runner.explain(Shrinker.smallest(runner, result.failure().get()));
          out.printf("%s%nSmallest: %s%n", smallest.story(), replay.command(smallest));
        }
        return true;
      });
    } finally {
      interrupted.remove();
    }
    boolean all =
        seeds.count() < FULL_COVERAGE_SEEDS || !scope.without().isEmpty() || hasFullCoverage();
    printSummary();
    return failed == 0 && all ? 0 : 1;
  }

  /** Prints only the hash of each seed, in their order, and returns the exit code. */
  int printHashes(Seeds seeds) {
    Map<Long, Result> results = new ConcurrentSkipListMap<>();
    seeds.runWhile(seed -> {
      results.put(seed, runner.run(seed, scope, new Tracing(true, Optional.empty())));
      return true;
    });
    results.forEach((seed, result) ->
        out.printf(
            "%d %016x %s%n",
            seed, result.hash(), result.failure().map(Finding::property).orElse("passed")));
    return results.values().stream().allMatch(result -> result.failure().isEmpty()) ? 0 : 1;
  }

  private synchronized void add(Result result, long seeds) {
    done++;
    events += result.events();
    virtualNanos += result.virtualNanos();
    result.reached().forEach((situation, times) -> reached.merge(situation, times, Long::sum));
    result.failure().ifPresent(this::addFailure);
    if (System.nanoTime() - progressAt > 0) {
      progressAt = System.nanoTime() + PROGRESS_NANOS;
      out.printf(
          "%d of %d seeds, %d failed, %.1f seeds/s%n", done, seeds, failed, done / elapsed());
    }
  }

  private void addFailure(Finding found) {
    failed++;
    failuresByProperty
        .computeIfAbsent(found.property(), property -> new TreeSet<>())
        .add(found.seed());
    out.printf(
        "%s is violated by seed %d: %s%n  %s%n",
        found.property(),
        found.seed(),
        replay.command(found),
        found.report().lines().findFirst().orElse(""));
  }

  /** Returns whether the batch has reached every situation that the workload lists as a coverage goal. Prints the missing ones. */
  private synchronized boolean hasFullCoverage() {
    SortedSet<String> missing = new TreeSet<>(runner.reachable());
    missing.removeAll(reached.keySet());
    missing.forEach(situation -> out.println(situation + " never occurred"));
    return missing.isEmpty();
  }

  private double elapsed() {
    return (System.nanoTime() - startedAt) / 1e9;
  }

  private synchronized void printSummary() {
    reached.forEach((situation, times) -> out.printf("%-44s %d%n", situation, times));
    failuresByProperty.forEach(
        (property, seeds) -> out.println(property + " is violated by the seeds " + seeds));
    double seconds = elapsed();
    out.printf(
        "%.1f s: %.1f seeds/s, %.0f events/s, %.1f virtual hours, %.0f times real time%n",
        seconds,
        done / seconds,
        events / seconds,
        virtualNanos / 3.6e12,
        virtualNanos / 1e9 / seconds);
    out.printf("%d passed, %d failed%n", done - failed, failed);
  }
}
