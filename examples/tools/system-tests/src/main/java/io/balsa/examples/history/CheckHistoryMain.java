package io.balsa.examples.history;

import io.balsa.kv.testkit.command.Commands;
import io.balsa.raft.testkit.checker.HistoryFormatException;
import io.balsa.raft.testkit.checker.LinearizabilityChecker;
import io.balsa.raft.testkit.checker.Model;
import io.balsa.raft.testkit.checker.SearchLimits;
import io.balsa.raft.testkit.checker.Timeline;
import io.balsa.raft.testkit.checker.Verdict;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command line of {@code examples/bin/check-history}. */
@Command(
    name = "check-history",
    description = {
      "Checks whether histories are linearizable: whether all results are consistent with a sequential order in which"
          + " each operation takes effect between its invocation and its completion. Prints FILE<TAB>valid, invalid or"
          + " unknown for each file. Explanations of invalid histories go to standard error.",
      "",
      "Files are EDN (one event per line, or one vector of events), or JSON lines if the name ends in .jsonl."
    },
    usageHelpWidth = 100,
    mixinStandardHelpOptions = true,
    version = "Balsa 0.1.0-SNAPSHOT",
    exitCodeOnInvalidInput = 64,
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:all histories are valid",
      "1:at least one history is invalid",
      "2:none is invalid, but at least one check ran out of time or memory",
      "3:at least one file can't be read; the other files were checked",
      "64:wrong usage"
    })
public final class CheckHistoryMain implements Callable<Integer> {
  private static final int INVALID = 1;
  private static final int UNKNOWN = 2;
  private static final int UNREADABLE = 3;

  @Option(
      names = "--model",
      required = true,
      paramLabel = "MODEL",
      description =
          "register, cas-register, strict-cas-register, multi-register, mutex or etcd-kv.")
  private String model = "";

  @Option(
      names = "--initial",
      paramLabel = "EDN",
      description =
          "The initial value of the register (default: nil; strict-cas-register: :absent). For a multi-register, a map"
              + " or one value for all keys.")
  private @Nullable String initial;

  @Option(
      names = "--independent",
      description = "Values are [key value] pairs. Check each key separately.")
  private boolean independent;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      description = "The time limit for each file (default: 60).")
  private double timeoutSeconds = 60;

  @Option(
      names = "--report",
      paramLabel = "DIR",
      description = "Write an HTML timeline of each invalid history to this directory.")
  private @Nullable Path report;

  @Parameters(arity = "1..*", paramLabel = "FILE", description = "The history files.")
  private List<String> files = new ArrayList<>();

  @Spec private CommandSpec command = CommandSpec.create();

  CheckHistoryMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new CheckHistoryMain(), args);
  }

  @Override
  public Integer call() throws IOException {
    Model selectedModel = model();
    if (!(timeoutSeconds > 0 && timeoutSeconds < 1e9)) {
      throw new ParameterException(command.commandLine(), "--timeout must be more than 0 seconds");
    }
    if (report != null) {
      Files.createDirectories(report);
    }
    SearchLimits limits =
        SearchLimits.within(Duration.ofMillis((long) Math.ceil(timeoutSeconds * 1_000)));
    List<Integer> codes = new ArrayList<>();
    for (String file : files) {
      codes.add(check(selectedModel, file, limits));
      command.commandLine().getOut().flush();
    }
    for (int code : List.of(UNREADABLE, INVALID, UNKNOWN)) {
      if (codes.contains(code)) {
        return code;
      }
    }
    return 0;
  }

  private Model model() {
    Model.Kind kind =
        Model.Kind.of(model)
            .orElseThrow(() ->
                new ParameterException(
                    command.commandLine(),
                    "--model "
                        + model
                        + " is unknown; models: "
                        + Arrays.stream(Model.Kind.values())
                            .map(Model.Kind::label)
                            .collect(Collectors.joining(", "))));
    Model selectedModel = Model.of(kind);
    if (initial != null) {
      try {
        selectedModel = LinearizabilityChecker.beginningWithEdn(selectedModel, initial);
      } catch (RuntimeException e) {
        throw new ParameterException(command.commandLine(), "--initial: " + e.getMessage(), e);
      }
    }
    return independent ? selectedModel.withKeysCheckedSeparately() : selectedModel;
  }

  private int check(Model selectedModel, String file, SearchLimits limits) throws IOException {
    PrintWriter out = command.commandLine().getOut();
    PrintWriter err = command.commandLine().getErr();
    Verdict verdict;
    try {
      verdict = LinearizabilityChecker.check(selectedModel, Path.of(file), limits);
    } catch (HistoryFormatException e) {
      err.println(
          file + (e.line().isPresent() ? ":" + e.line().getAsInt() : "") + ": " + e.reason());
      return UNREADABLE;
    } catch (NoSuchFileException e) {
      err.println(file + ": no such file");
      return UNREADABLE;
    } catch (IOException e) {
      err.println(file + ": can't read: " + e.getMessage());
      return UNREADABLE;
    }
    out.println(file + "\t" + verdict.word());
    if (verdict instanceof Verdict.Unknown unknown) {
      err.println(file + ": out of " + unknown.reason() + " before a verdict");
      return UNKNOWN;
    }
    if (verdict instanceof Verdict.Invalid invalid) {
      out.flush();
      err.print(file + ": " + invalid);
      if (report != null) {
        err.println("  timeline: " + write(report, file, invalid));
      }
      err.flush();
      return INVALID;
    }
    return 0;
  }

  /** Writes the HTML timeline. Adds a number to the file name if the file already exists. */
  private static Path write(Path directory, String file, Verdict.Invalid invalid)
      throws IOException {
    String name = String.valueOf(Path.of(file).getFileName());
    Path page = directory.resolve(name + ".html");
    for (int i = 2; Files.exists(page); i++) {
      page = directory.resolve(name + "-" + i + ".html");
    }
    return Files.writeString(page, Timeline.html(name, invalid));
  }
}
