package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** A running {@code balsactl standby promote --planned --confirm}. Not thread-safe. */
final class FinishingMigration implements AutoCloseable {
  private final Process process;
  private final BufferedReader output;
  private final Consumer<String> listener;

  private FinishingMigration(Process process, Consumer<String> listener) {
    this.process = process;
    this.output = process.inputReader();
    this.listener = listener;
  }

  /**
   * Starts the promotion of the standby cluster. Returns when both clusters have the same data, and the command asks for
   * confirmation.
   *
   * @param options the options for both clusters
   * @param listener receives each line of the output
   */
  static FinishingMigration start(Path tool, List<String> options, Consumer<String> listener) {
    List<String> command = new ArrayList<>(List.of(tool.toString(), "standby", "promote"));
    command.addAll(options);
    command.addAll(List.of("--planned", "--confirm"));
    Process process = Programs.start(new ProcessBuilder(command).redirectErrorStream(true));
    FinishingMigration migration = new FinishingMigration(process, listener);
    migration.awaitLine("Press Enter");
    return migration;
  }

  /** Presses Enter, and returns as soon as the new cluster accepts writes. */
  void confirm() {
    try {
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    awaitLine("accepts writes");
  }

  private void awaitLine(String text) {
    try {
      String line = output.readLine();
      while (line != null) {
        listener.accept(line);
        if (line.contains(text)) {
          return;
        }
        line = output.readLine();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    throw new HarnessException("balsactl ended without the message '" + text + "'");
  }

  /** Waits until balsactl has seen that the old store is stopped, and has exited. Fails if it reports an error. */
  void awaitEnd() {
    output.lines().forEach(listener);
    if (process.onExit().join().exitValue() != 0) {
      throw new HarnessException("balsactl failed after the promotion");
    }
  }

  @Override
  public void close() {
    process.destroy();
  }
}
