package io.balsa.examples.simulate;

import io.balsa.kv.testkit.command.Commands;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.zoo.DetectableBug;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command line of {@code examples/bin/simulate}. */
@Command(
    name = "simulate",
    description = {
      "Runs one simulated cluster per seed with crashes, partitions, message loss and slow disks."
          + " Checks invariants after every step, and the results that clients observed. A seed"
          + " always produces the same events. Half of the seeds also encode and decode messages"
          + " with the real wire codec.",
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
      description = "The first seed (default: from the clock; with --bug 1).")
  private @Nullable Long first;

  @Option(names = "--seed", paramLabel = "S", description = "Run only this seed.")
  private @Nullable Long seed;

  @Option(
      names = "--workload",
      paramLabel = "NAME",
      description = "The workload: ${COMPLETION-CANDIDATES} (default: register).")
  private @Nullable Workload workload;

  @Option(
      names = "--bug",
      paramLabel = "NAME",
      description = "Search for this bug, or for \"all\" bugs, which takes minutes.")
  private @Nullable String bug;

  @Option(names = "--list-bugs", description = "List the bugs and the properties that detect them.")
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
      description = "Comma-separated kinds of faults to disable.")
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
      description =
          "With --seed: reduce a failing run to the shortest one with the fewest kinds of faults"
              + " and clients. Without --seed, the first failure is always reduced.")
  private boolean shrink;

  @Option(
      names = "--history",
      paramLabel = "FILE",
      description =
          "With --seed: write the clients' history (.edn or .jsonl) for"
              + " examples/bin/check-history.")
  private @Nullable Path history;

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
      BugHunt.list(out);
      return 0;
    }
    return bug == null ? simulate(out) : hunt(out, bug);
  }

  private void validate() {
    rejectIf(seeds != null && seeds < 1, "--seeds must be at least 1");
    rejectIf(jobs < 1, "--jobs must be at least 1");
    rejectIf(seconds != null && seconds < 0, "--seconds must not be negative");
    rejectIf(clients != null && clients < 1, "--clients must be at least 1");
    rejectIf(
        seed != null && (seeds != null || first != null),
        "--seed can't be combined with --seeds or --first");
    rejectIf(shrink && seed == null, "--shrink requires --seed");
    rejectIf(
        history != null && (seed == null || bug != null || selectedWorkload() != Workload.REGISTER),
        "--history requires --seed and the workload register, and can't be combined with --bug");
    rejectIf(
        bug != null && workload != null,
        "--bug can't be combined with --workload: each bug has its own workload");
    rejectIf(ALL.equals(bug) && seed != null, "--bug all can't be combined with --seed");
  }

  private void rejectIf(boolean condition, String message) {
    if (condition) {
      throw new ParameterException(command.commandLine(), message);
    }
  }

  private RunScope scope() {
    try {
      RunScope scope = RunScope.FULL.without(new TreeSet<>(without));
      if (majorityStart) {
        scope = scope.withMajorityStarts();
      }
      return scope
          .withFaults(seconds == null ? scope.faults() : Duration.ofSeconds(seconds))
          .withClientsMax(clients == null ? scope.clientsMax() : clients);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(command.commandLine(), "--without: " + e.getMessage(), e);
    }
  }

  private Workload selectedWorkload() {
    return Optional.ofNullable(workload).orElse(Workload.REGISTER);
  }

  private int simulate(PrintWriter out) {
    SimOptions<?> options = selectedWorkload().options().within(scope());
    if (seed != null) {
      return new SingleSeed(options, selectedWorkload().replay(), out, Optional.ofNullable(history))
          .run(seed, shrink);
    }
    long from = first == null ? System.currentTimeMillis() % 1_000_000_000L * 1_000 : first;
    SeedBatch batch = new SeedBatch(options, selectedWorkload().replay(), out);
    return batch.run(from, seeds == null ? SEEDS : seeds, jobs);
  }

  private int hunt(PrintWriter out, String name) {
    BugHunt hunt = new BugHunt(scope(), out);
    if (name.equals(ALL)) {
      return hunt.all(from(), count(), jobs);
    }
    DetectableBug specimen =
        DetectableBug.all().stream()
            .filter(known -> known.name().equals(name))
            .findFirst()
            .orElseThrow(
                () ->
                    new ParameterException(
                        command.commandLine(), "unknown bug " + name + ", see --list-bugs"));
    return hunt.one(specimen, from(), count(), jobs, shrink);
  }

  private long from() {
    return seed != null ? seed : first != null ? first : 1;
  }

  private long count() {
    return seed != null ? 1 : seeds != null ? seeds : SEEDS_OF_HUNT;
  }
}
