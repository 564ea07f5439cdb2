package io.balsa.examples.simulate;

import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.raft.testkit.simulator.Coverage;
import io.balsa.raft.testkit.simulator.CrashPoint;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.Shrinker;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimReport;
import io.balsa.raft.testkit.simulator.SimulationFailure;
import io.balsa.raft.testkit.simulator.Simulator;
import io.balsa.raft.testkit.simulator.SimulatorSeeds;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** Runs many seeds on several threads. An instance can be used only once. */
final class SeedBatch {
  private static final long FULL_COVERAGE_SEEDS = 1_000;
  private static final long PROGRESS_NANOS = 5_000_000_000L;

  private final SimOptions<?> options;
  private final Replay replay;
  private final PrintWriter out;

  private final AtomicBoolean finished = new AtomicBoolean();
  private final AtomicLong nextOffset = new AtomicLong();
  private final AtomicLong passed = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong events = new AtomicLong();
  private final AtomicLong virtualNanos = new AtomicLong();
  private final AtomicLongArray reached = new AtomicLongArray(Coverage.values().length);
  private final AtomicLongArray crashes = new AtomicLongArray(CrashPoint.values().length);
  private final long startedAt = System.nanoTime();
  private final AtomicLong progressAt = new AtomicLong(startedAt + PROGRESS_NANOS);

  SeedBatch(SimOptions<?> options, Replay replay, PrintWriter out) {
    this.options = options;
    this.replay = replay;
    this.out = out;
  }

  /** Returns the exit code. */
  int run(long first, long seeds, int jobs) {
    out.printf("%d seeds starting at %d, %d in parallel%n", seeds, first, jobs);
    ExitHook interrupted = new ExitHook("simulate-interrupted", this::printInterrupted);
    interrupted.register();
    ExecutorService executor = Executors.newFixedThreadPool(jobs);
    try {
      List<Future<?>> workers = new ArrayList<>();
      for (int i = 0; i < jobs; i++) {
        workers.add(executor.submit(() -> work(first, seeds)));
      }
      for (Future<?> worker : workers) {
        worker.get();
      }
    } catch (ExecutionException | InterruptedException e) {
      throw new HarnessException("a worker failed: " + e.getCause(), e);
    } finally {
      executor.shutdownNow();
      finished.set(true);
      interrupted.remove();
    }
    boolean all = seeds < FULL_COVERAGE_SEEDS || hasFullCoverage();
    printSummary();
    return failed.get() == 0 && all ? 0 : 1;
  }

  private void work(long first, long seeds) {
    long offset = nextOffset.getAndIncrement();
    while (offset < seeds) {
      runSeed(first + offset);
      printProgress(seeds);
      offset = nextOffset.getAndIncrement();
    }
  }

  private void runSeed(long seed) {
    try {
      SimReport report = Simulator.run(seed, options);
      passed.incrementAndGet();
      events.addAndGet(report.events());
      virtualNanos.addAndGet(report.virtualNanos());
      report.reached().forEach((event, times) -> reached.addAndGet(event.ordinal(), times));
      report.crashes().forEach((point, times) -> crashes.addAndGet(point.ordinal(), times));
    } catch (SimulationFailure failure) {
      onFailure(failure.finding());
    }
  }

  /** Reduces the first failure to the smallest failing run and prints it. Prints one line for each further failure. */
  private void onFailure(Finding found) {
    if (failed.incrementAndGet() > 1) {
      out.println(
          found.property() + " is violated by seed " + found.seed() + ": " + replay.command(found));
      return;
    }
    SimulatorSeeds runner = new SimulatorSeeds(options);
    Finding smallest = runner.explain(Shrinker.smallest(runner, found));
    String text =
        String.join(
            System.lineSeparator(),
            smallest.story(),
            found.property()
                + " is violated by seed "
                + found.seed()
                + ": "
                + replay.command(found),
            "Smallest: " + replay.command(smallest));
    out.println(text);
  }

  /** Returns whether every reachable event occurred and nodes crashed at every crash point. Prints what is missing. */
  private boolean hasFullCoverage() {
    boolean all = true;
    for (Coverage event : Coverage.values()) {
      if (options.reachable().contains(event) && reached.get(event.ordinal()) == 0) {
        out.println(event + " never occurred");
        all = false;
      }
    }
    for (CrashPoint point : CrashPoint.values()) {
      if (crashes.get(point.ordinal()) == 0) {
        out.println("no node ever crashed at " + point);
        all = false;
      }
    }
    return all;
  }

  /** Prints the results so far after Ctrl-C. */
  private void printInterrupted() {
    if (!finished.get()) {
      out.println("interrupted");
      printSummary();
    }
  }

  private void printProgress(long seeds) {
    long due = progressAt.get();
    long now = System.nanoTime();
    if (now > due && progressAt.compareAndSet(due, now + PROGRESS_NANOS)) {
      long done = passed.get() + failed.get();
      out.printf(
          "%d of %d seeds, %d failed, %.1f seeds/s%n", done, seeds, failed.get(), done / elapsed());
    }
  }

  private double elapsed() {
    return (System.nanoTime() - startedAt) / 1e9;
  }

  private void printSummary() {
    for (Coverage event : Coverage.values()) {
      out.printf("%-28s %d%n", event, reached.get(event.ordinal()));
    }
    for (CrashPoint point : CrashPoint.values()) {
      out.printf("crashed at %-28s %d%n", point, crashes.get(point.ordinal()));
    }
    double seconds = elapsed();
    out.printf(
        "%.1f s: %.1f seeds/s, %.0f events/s, %.1f virtual hours%n",
        seconds,
        (passed.get() + failed.get()) / seconds,
        events.get() / seconds,
        virtualNanos.get() / 3.6e12);
    out.printf("%d passed, %d failed%n", passed.get(), failed.get());
  }
}
