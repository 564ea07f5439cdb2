package io.balsa.kv.testkit.process;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A program that has been started, and the check whether it is ready. */
public record Startup(String name, Path log, ProcessRef process, BooleanSupplier isReady) {
  /** How long to wait while no program makes progress. Long enough for a very busy machine. */
  public static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

  /**
   * Waits until all programs are ready, and regularly prints those that aren't.
   *
   * @param patience the longest time in which no program makes progress; the whole wait may take three times as long
   * @throws HarnessException with the end of the log if a program exits or is late
   */
  public static void await(List<Startup> programs, Duration patience) {
    List<Startup> starting = new ArrayList<>(programs);
    StartupProgress progress = new StartupProgress(programs, System::nanoTime);
    Duration interval = patience.compareTo(CHECK_INTERVAL) < 0 ? patience : CHECK_INTERVAL;
    Duration reportAfter = REPORT_INTERVAL;
    while (!Await.holds(interval, () -> removeReady(starting))) {
      if (progress.timeWithoutProgress().compareTo(patience) > 0) {
        throw failure(
            starting, "made no progress for " + patience.toSeconds() + " s and isn't healthy");
      }
      if (progress.totalTime().compareTo(patience.multipliedBy(3)) > 0) {
        throw failure(starting, "wasn't healthy within " + progress.totalTime().toSeconds() + " s");
      }
      if (progress.totalTime().compareTo(reportAfter) > 0) {
        System.err.println(progress.describe(starting));
        reportAfter = reportAfter.plus(REPORT_INTERVAL);
      }
    }
  }

  /** Removes the programs that are ready, and returns whether the list is then empty. */
  private static boolean removeReady(List<Startup> starting) {
    for (Startup program : starting) {
      if (!program.process.isAlive()) {
        throw failure(List.of(program), "exited");
      }
    }
    starting.removeIf(program -> program.isReady.getAsBoolean());
    return starting.isEmpty();
  }

  private static HarnessException failure(List<Startup> programs, String problem) {
    String names = programs.stream().map(Startup::name).collect(Collectors.joining(", "));
    Stream<String> logs = programs.stream().map(each -> LogTail.print(each.name, each.log));
    return new HarnessException(names + " " + problem + logs.collect(Collectors.joining()));
  }
}
