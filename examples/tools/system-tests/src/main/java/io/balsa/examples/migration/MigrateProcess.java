package io.balsa.examples.migration;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.LogTail;
import io.balsa.kv.testkit.process.Programs;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Runs {@code balsactl standby}, and starts it again after it was killed. Thread-safe. */
final class MigrateProcess {
  private static final String NAME = "balsactl standby";
  private static final int KILLED = 128 + 9;
  private static final int TERMINATED = 128 + 15;

  private final Path tool;
  private final List<String> options;
  private final Path log;
  private @Nullable Process process; // guarded by this
  private boolean isStopped; // guarded by this

  /** @param options the options that all subcommands have */
  MigrateProcess(Path tool, List<String> options, Path log) {
    this.tool = tool;
    this.options = List.copyOf(options);
    this.log = log;
  }

  /**
   * Runs the command until it succeeds or is stopped. Starts it again whenever it was killed.
   *
   * @throws HarnessException if the command fails
   */
  void run(String... subcommand) {
    synchronized (this) {
      isStopped = false;
    }
    List<String> complete = new ArrayList<>(List.of(tool.toString(), "standby"));
    complete.addAll(List.of(subcommand));
    complete.addAll(options);
    int exitCode;
    do {
      exitCode = Await.result(start(complete)::waitFor);
    } while (exitCode == KILLED);
    if (exitCode != 0 && exitCode != TERMINATED) {
      throw new HarnessException(
          NAME + " failed with exit code " + exitCode + LogTail.print(NAME, log));
    }
  }

  private synchronized Process start(List<String> complete) {
    Process started = Programs.start(log, complete, Map.of());
    if (isStopped) { // It was killed at the same time.
      started.destroy();
    }
    process = started;
    return started;
  }

  synchronized void kill() {
    if (process != null) {
      process.destroyForcibly();
    }
  }

  /** Ends the current run. */
  synchronized void stop() {
    isStopped = true;
    if (process != null) {
      process.destroy();
    }
  }
}
