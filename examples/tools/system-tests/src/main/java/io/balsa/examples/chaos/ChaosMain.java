package io.balsa.examples.chaos;

import io.balsa.examples.chaos.cluster.LockServer;
import io.balsa.examples.chaos.cluster.PatchedServer;
import io.balsa.examples.chaos.fault.Fault;
import io.balsa.examples.chaos.fault.Faults;
import io.balsa.examples.chaos.fault.LibraryContext;
import io.balsa.examples.chaos.limits.LimitsPlan;
import io.balsa.examples.chaos.limits.LimitsRun;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command line of {@code examples/tools/run chaos}. */
@Command(
    name = "chaos",
    description =
        """
        Runs a cluster of real processes under load on this machine, injects faults, and checks what \
        clients observed against the documented guarantees. Exits with 1 after a violation, or if too \
        few operations succeeded for a meaningful result.\
        """,
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class ChaosMain implements Callable<Integer> {
  private static final double MILLIS_PER_MINUTE = 60_000;

  @Option(
      names = "--minutes",
      paramLabel = "M",
      description = "Minutes of fault injection, such as 0.5 (default: 2).")
  private double minutes = 2;

  @Option(names = "--nodes", paramLabel = "N", description = "The number of members (default: 3).")
  private int nodes = 3;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "Determines the faults and the requests (default: random).")
  private long seed = ThreadLocalRandom.current().nextLong(1_000_000);

  @Option(
      names = "--faults",
      paramLabel = "LIST",
      split = ",",
      description = "Comma-separated kinds of faults, or none (default: all but upgrade).")
  private List<String> faults = List.of("all");

  @Option(
      names = "--workload",
      paramLabel = "NAME",
      description = "The workload: ${COMPLETION-CANDIDATES} (default: register).")
  private WorkloadKind workload = WorkloadKind.REGISTER;

  @Option(
      names = "--loads",
      paramLabel = "LIST",
      split = ",",
      description = "Comma-separated kinds of load of the workload limits (default: all).")
  private List<String> loads = List.of("all");

  @Option(
      names = "--first-round",
      paramLabel = "N",
      description = "Skip the earlier rounds of the workload limits (default: 1).")
  private int firstRound = 1;

  @Option(
      names = "--clients",
      paramLabel = "N",
      description = "The number of clients (default: 12).")
  private int clients = 12;

  @Option(
      names = "--rate",
      paramLabel = "R",
      description = "The maximum rate of all clients together, in steps per second (default: 150).")
  private int rate = 150;

  @Option(
      names = "--failpoints",
      description = "Activate a random failpoint in one third of all member starts.")
  private boolean failpoints;

  @Option(
      names = "--tls",
      description = {
        "Use mutual TLS for all connections, and replace the members' certificates every few",
        "seconds."
      })
  private boolean tls;

  @Option(
      names = "--bug",
      paramLabel = "NAME",
      description =
          "Run a server with a planted bug that the checks must detect; see docs/internals/chaos.md.")
  private String bug = "";

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = {
        "The directory for histories, report, and the members' files and logs",
        "(default: a temporary directory, deleted if the run passes)."
      })
  private @Nullable Path out;

  @Option(names = "--list-faults", description = "List the kinds of faults and exit.")
  private boolean listFaults;

  @Spec private CommandSpec command = CommandSpec.create();

  private ChaosMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new ChaosMain(), args);
  }

  /** Runs one command line. Returns the exit code: 0 for success, 1 after a violation, 2 for wrong usage. */
  static int execute(PrintWriter out, String... args) {
    return Commands.execute(new ChaosMain(), out, out, args);
  }

  @Override
  public Integer call() {
    PrintWriter writer = command.commandLine().getOut();
    if (workload == WorkloadKind.LIMITS) {
      return runLimits(writer);
    }
    refuseOptions("--loads", "--first-round");
    if (listFaults) {
      Faults.all().forEach(f -> writer.printf("%-15s %s%n", f.name(), f.meaning()));
      return 0;
    }
    return run(writer);
  }

  private int run(PrintWriter writer) {
    atLeast("--nodes", nodes, 1);
    atLeast("--clients", clients, 1);
    atLeast("--rate", rate, 1);
    List<Fault> selectedFaults = selectedFaults();
    if (workload == WorkloadKind.LIBRARY
        && (tls || failpoints || !LibraryContext.FAULTS.containsAll(selectedFaults))) {
      throw usageError(
          "the workload library supports neither --tls nor --failpoints, and only the faults "
              + LibraryContext.FAULTS.stream().map(Fault::name).toList());
    }
    Optional<PlantedBug> planted = plantedBug();
    Path dir = directory();
    ChaosPlan plan =
        new ChaosPlan(
            Duration.ofMillis(Math.round(minutes * MILLIS_PER_MINUTE)),
            nodes,
            seed,
            faults,
            selectedFaults,
            workload,
            failpoints,
            tls,
            bug,
            clients,
            rate,
            dir);
    writer.println(plan.replay());
    boolean terminal = Boolean.getBoolean("balsa.terminal");
    ServerProgram server = server(planted, dir.resolve("patched"));
    ChaosReport report = ChaosRun.run(plan, server, new Progress(writer, terminal));
    return report(writer, dir, plan.replay(), report.toString(), report.passed());
  }

  private int runLimits(PrintWriter writer) {
    if (listFaults) {
      LimitsPlan.faultMeanings()
          .forEach((name, meaning) -> writer.printf("%-15s %s%n", name, meaning));
      return 0;
    }
    refuseOptions("--clients", "--rate", "--failpoints", "--tls", "--bug");
    atLeast("--nodes", nodes, 3);
    atLeast("--first-round", firstRound, 1);
    LimitsPlan plan;
    try {
      plan = new LimitsPlan(minutes, nodes, seed, loads, faults, firstRound);
    } catch (HarnessException invalid) {
      throw usageError(String.valueOf(invalid.getMessage()));
    }
    Path dir = directory();
    writer.println(plan.replay());
    LimitsRun.Report report = LimitsRun.run(plan, ServerProgram.balsa(), dir, writer);
    return report(writer, dir, plan.replay(), report.text(), report.passed());
  }

  private void refuseOptions(String... options) {
    for (String option : options) {
      if (command.commandLine().getParseResult().hasMatchedOption(option)) {
        throw usageError("this workload doesn't support " + option);
      }
    }
  }

  private int report(PrintWriter writer, Path dir, String replay, String text, boolean passed) {
    writer.println();
    writer.print(text);
    write(dir.resolve("report.txt"), replay + "\n\n" + text);
    writer.println();
    writer.println(passed ? "PASSED" : "FAILED. Repeat with: " + replay);
    if (out == null && passed) {
      Trees.delete(dir);
    } else {
      writer.println("histories, report and logs: " + dir);
    }
    return passed ? 0 : 1;
  }

  private ServerProgram server(Optional<PlantedBug> planted, Path dir) {
    if (workload == WorkloadKind.LIBRARY) {
      return LockServer.program(planted, dir);
    }
    return planted.map(edits -> PatchedServer.build(edits, dir)).orElseGet(ServerProgram::balsa);
  }

  private Optional<PlantedBug> plantedBug() {
    try {
      return bug.isEmpty() ? Optional.empty() : Optional.of(PlantedBug.named(bug));
    } catch (IllegalArgumentException unknown) {
      throw usageError(unknown.getMessage() + "; simulate --list-bugs prints the names");
    }
  }

  private Path directory() {
    if (out == null) {
      return Trees.temporary("balsa-chaos-");
    }
    if (Files.exists(out.resolve("n1"))) {
      throw new HarnessException(out + " contains members of an earlier run");
    }
    try {
      return Files.createDirectories(out.toAbsolutePath());
    } catch (IOException e) {
      throw new HarnessException("can't create " + out + ": " + e.getMessage(), e);
    }
  }

  private List<Fault> selectedFaults() {
    if (faults.equals(List.of("all"))) {
      return switch (workload) {
        case MEMBERSHIP -> withMoreMembershipChanges();
        case LIBRARY -> LibraryContext.FAULTS;
        default -> Faults.usual();
      };
    }
    if (faults.equals(List.of("none"))) {
      return List.of();
    }
    try {
      return Faults.named(faults);
    } catch (HarnessException unknown) {
      throw usageError(String.valueOf(unknown.getMessage()));
    }
  }

  private static List<Fault> withMoreMembershipChanges() {
    List<Fault> more = new ArrayList<>(Faults.usual());
    for (int i = 0; i < Faults.all().size() / 3; i++) {
      more.addAll(Faults.named(List.of("members")));
    }
    return more;
  }

  private void atLeast(String option, int value, int minimum) {
    if (value < minimum) {
      throw usageError(option + " must be at least " + minimum + ", not " + value);
    }
  }

  private ParameterException usageError(String why) {
    return new ParameterException(command.commandLine(), why);
  }

  private static void write(Path file, String text) {
    try {
      Files.writeString(file, text);
    } catch (IOException e) {
      throw new UncheckedIOException("can't write " + file, e);
    }
  }
}
