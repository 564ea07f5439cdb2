package io.balsa.examples.simulate;

import io.balsa.kv.simulator.upgrade.NextBuild;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SeedRunner;
import io.balsa.raft.testkit.simulator.SeedRunner.Tracing;
import io.balsa.raft.testkit.zoo.Patch;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command line of {@code examples/tools/run simulate}. */
@Command(
    name = "simulate",
    description = {
      "Runs one simulated cluster per seed with crashes, partitions, message loss and slow disks."
          + " Checks invariants after every step, and the results that clients observed. A seed"
          + " always produces the same events. Half of the seeds also encode and decode messages"
          + " with the real wire codec. A batch continues after a failure.",
      "",
      "With --store, runs whole members of the store with clients and an operator. With --cluster,"
          + " runs two clusters of the library's servers with a careless operator.",
      "",
      "With --bug, plants a bug and searches for the first seed that detects it."
    },
    usageHelpWidth = 100,
    mixinStandardHelpOptions = true,
    version = "Balsa 0.1.0-SNAPSHOT",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:all seeds passed; with --bug: the bug was detected",
      "1:a seed failed, or a run of at least 1000 seeds missed an event or a crash point;"
          + " with --bug: the bug was not detected",
      "2:wrong usage"
    })
public final class SimulateMain implements Callable<Integer> {
  private static final long SEEDS = 1_000;
  private static final long SEEDS_OF_HUNT = 2_000;
  private static final String ALL = "all";

  @Option(
      names = "--seeds",
      paramLabel = "N",
      description = "The number of seeds (default: 1000; with --bug 2000).")
  private @Nullable Long seeds;

  @Option(
      names = "--first",
      paramLabel = "S",
      description = "The first seed (default: from the clock; with --bug or --hashes 1).")
  private @Nullable Long first;

  @Option(names = "--seed", paramLabel = "S", description = "Run only this seed.")
  private @Nullable Long seed;

  @Option(
      names = "--workload",
      paramLabel = "NAME",
      description = "The workload: ${COMPLETION-CANDIDATES} (default: register).")
  private @Nullable Workload workload;

  @Option(names = "--store", description = "Run whole members of the store: --workload store.")
  private boolean store;

  @Option(
      names = "--next-build",
      description = "With --store: move the members to the next build and back, and finalize it.")
  private boolean nextBuild;

  @Option(names = "--cluster", description = "Run two clusters of servers: --workload cluster.")
  private boolean cluster;

  @Option(
      names = "--bug",
      paramLabel = "NAME",
      split = ",",
      description =
          "Search for these bugs, or for \"all\". A * matches any text. A workload selects only its own bugs.")
  private List<String> bugs = new ArrayList<>();

  @Option(
      names = "--seed-cache",
      paramLabel = "FILE",
      description = "With several bugs: keep the seed that detects each here, and try it first.")
  private Optional<Path> seedCache = Optional.empty();

  @Option(names = "--list-bugs", description = "List the bugs, or those of a workload.")
  private boolean listBugs;

  @Option(names = "--jobs", paramLabel = "J", description = "The number of threads (default: 1).")
  private int jobs = 1;

  @Option(
      names = "--seconds",
      paramLabel = "V",
      description = "The duration of faults in virtual time (default: 30).")
  private @Nullable Long seconds;

  @Option(
      names = "--without",
      paramLabel = "KIND",
      split = ",",
      description = "Comma-separated kinds of faults to disable; see docs/internals/*simulator.md.")
  private List<String> without = new ArrayList<>();

  @Option(
      names = "--majority-start",
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "BOOL",
      description =
          "Let a majority of the initial voters start the group in every run (default: in half of"
              + " the runs).")
  private boolean majorityStart;

  @Option(names = "--clients", paramLabel = "N", description = "The maximum number of clients.")
  private @Nullable Integer clients;

  @Option(
      names = "--shrink",
      negatable = true,
      description =
          "Reduce the first failing run to the shortest one with the fewest kinds of faults"
              + " and clients (default: unless --seed or --bug is given).")
  private @Nullable Boolean shrink;

  @Option(
      names = "--trace",
      description = "With --seed: print all events and the nodes' logs in virtual time.")
  private boolean trace;

  @Option(
      names = "--hashes",
      description = "Print only a hash of each seed's events, to compare two commits.")
  private boolean hashes;

  @Spec private CommandSpec command = CommandSpec.create();

  SimulateMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new SimulateMain(), args);
  }

  @Override
  public Integer call() {
    validate();
    PrintWriter out = command.commandLine().getOut();
    if (listBugs) {
      BugHunt.list(selectedBugs(List.of(ALL)), out);
      return 0;
    }
    if (!bugs.isEmpty()) {
      return hunt(selectedBugs(bugs), out);
    }
    if (nextBuild) {
      return new Patch(NextBuild.SIMULATED.edits())
          .apply(Workload.STORE, runner -> simulate(runner, out));
    }
    return simulate(selectedWorkload().get(), out);
  }

  private void validate() {
    rejectIf(seeds != null && seeds < 1, "--seeds must be at least 1");
    rejectIf(jobs < 1, "--jobs must be at least 1");
    rejectIf(seconds != null && seconds < 0, "--seconds must not be negative");
    rejectIf(clients != null && clients < 1, "--clients must be at least 1");
    rejectIf(
        seed != null && (seeds != null || first != null),
        "--seed can't be combined with --seeds or --first");
    rejectTogether("--store", "--workload", "--cluster");
    rejectTogether("--cluster", "--workload");
    rejectIf(nextBuild && !store, "--next-build requires --store");
    rejectTogether("--next-build", "--bug");
    rejectIf(trace && seed == null, "--trace requires --seed");
    rejectTogether("--bug", "--hashes");
    rejectTogether("--hashes", "--shrink", "--trace");
    rejectIf(
        listBugs
            && command.commandLine().getParseResult().matchedOptions().size()
                > (hasWorkload() ? 2 : 1),
        "--list-bugs can only be combined with a workload");
  }

  private void rejectTogether(String option, String... others) {
    Predicate<String> isGiven = command.commandLine().getParseResult()::hasMatchedOption;
    for (String other : others) {
      rejectIf(
          isGiven.test(option) && isGiven.test(other), option + " can't be combined with " + other);
    }
  }

  private void rejectIf(boolean condition, String message) {
    if (condition) {
      throw new ParameterException(command.commandLine(), message);
    }
  }

  /** Returns the limits on duration, faults and clients that the options set. Fails if one of the workloads doesn't support them. */
  private RunScope scope(List<Workload> workloads, long firstSeed) {
    rejectIf(
        majorityStart
            && !List.of(Workload.REGISTER, Workload.SESSION, Workload.GROUPS)
                .containsAll(workloads),
        "--majority-start doesn't apply to the store or to servers");
    RunScope scope =
        new RunScope(
            seconds == null ? RunScope.FULL.faults() : Duration.ofSeconds(seconds),
            new TreeSet<>(without),
            clients == null ? RunScope.FULL.clientsMax() : clients,
            majorityStart);
    try {
      workloads.forEach(each -> each.get().checkNames(firstSeed, scope));
      return scope;
    } catch (IllegalArgumentException e) {
      throw new ParameterException(command.commandLine(), "--without: " + e.getMessage(), e);
    }
  }

  private boolean hasWorkload() {
    return store || cluster || workload != null;
  }

  private Workload selectedWorkload() {
    Workload named = Optional.ofNullable(workload).orElse(Workload.REGISTER);
    return store ? Workload.STORE : cluster ? Workload.CLUSTER : named;
  }

  private Seeds selectedSeeds(long defaultFirst, long defaultCount) {
    return seed != null
        ? new Seeds(seed, 1, 1)
        : new Seeds(
            first == null ? defaultFirst : first, seeds == null ? defaultCount : seeds, jobs);
  }

  private Tracing tracing(PrintWriter out) {
    return trace ? new Tracing(false, Optional.of(out::println)) : Tracing.NONE;
  }

  private boolean shrinks() {
    return shrink == null ? seed == null && bugs.isEmpty() : shrink;
  }

  private int simulate(SeedRunner runner, PrintWriter out) {
    Workload selected = selectedWorkload();
    Replay replay = new Replay(selected.replay().options() + (nextBuild ? "--next-build " : ""));
    Seeds range =
        selectedSeeds(hashes ? 1 : System.currentTimeMillis() % 1_000_000_000L * 1_000, SEEDS);
    RunScope scope = scope(List.of(selected), range.first());
    if (seed == null || hashes) {
      SeedBatch batch = new SeedBatch(runner, scope, replay, out);
      return hashes ? batch.printHashes(range) : batch.run(range, shrinks());
    }
    return new SingleSeed(runner, scope, replay, out).run(seed, shrinks(), tracing(out));
  }

  private List<PlantedBug> selectedBugs(List<String> patterns) {
    Set<PlantedBug> selected = new LinkedHashSet<>();
    for (String pattern : patterns) {
      List<PlantedBug> matches =
          PlantedBug.matching(pattern.equals(ALL) ? "*" : pattern).stream()
              .filter(bug -> !hasWorkload() || Workload.of(bug) == selectedWorkload())
              .toList();
      rejectIf(
          matches.isEmpty(),
          "no bug "
              + (hasWorkload() ? "of this workload " : "")
              + "matches "
              + pattern
              + ", see --list-bugs");
      selected.addAll(matches);
    }
    return List.copyOf(selected);
  }

  private int hunt(List<PlantedBug> selected, PrintWriter out) {
    rejectIf(
        selected.size() > 1 && (seed != null || shrinks()),
        "--seed and --shrink require a single bug");
    Seeds range = selectedSeeds(1, SEEDS_OF_HUNT);
    RunScope scope = scope(selected.stream().map(Workload::of).distinct().toList(), range.first());
    BugHunt hunt = new BugHunt(scope, range, out);
    return selected.size() == 1
        ? hunt.one(selected.get(0), shrinks(), tracing(out))
        : hunt.all(selected, new SeedCache(seedCache));
  }
}
