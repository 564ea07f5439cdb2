package io.balsa.examples.bench.report;

import io.balsa.examples.bench.measure.Machine;
import io.balsa.kv.testkit.process.HarnessException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The base of all benchmark commands: common options, and a report that starts with a description of the machine. */
@Command(usageHelpWidth = 110, mixinStandardHelpOptions = true)
public abstract class BenchCommand implements Callable<Integer> {
  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "Append one JSON object per result to this file.")
  private @Nullable Path json;

  @Option(
      names = "--quick",
      description = "Short rounds and few cases, for a test run without meaningful figures.")
  private boolean quick;

  @Spec protected CommandSpec command = CommandSpec.create();

  private final Deque<Runnable> cleanups = new ArrayDeque<>();

  protected BenchCommand() {}

  /** Runs the benchmark and adds its results to the report. */
  protected abstract void measure(Report report);

  protected final boolean isQuick() {
    return quick;
  }

  /** Returns the option's value if it is given, otherwise the default of a quick or full run. */
  protected final <T> T chosen(@Nullable T given, T quickly, T fully) {
    return given != null ? given : quick ? quickly : fully;
  }

  /** Refuses an option that is given and too small. */
  protected static void atLeast(String option, @Nullable Integer value, int minimum) {
    if (value != null && value < minimum) {
      throw new HarnessException(option + " must be at least " + minimum + ", not " + value);
    }
  }

  /** Runs the action after the benchmark, also if it fails. Later actions run first. */
  protected final void atEnd(Runnable cleanup) {
    cleanups.push(cleanup);
  }

  @Override
  public final Integer call() {
    CommandLine line = command.commandLine();
    Report report = new Report(command.name(), line.getOut(), line.getErr(), json);
    report.say(Machine.describe());
    try {
      measure(report);
      return 0;
    } finally {
      cleanups.forEach(Runnable::run);
    }
  }
}
