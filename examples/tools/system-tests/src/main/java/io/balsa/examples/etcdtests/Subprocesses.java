package io.balsa.examples.etcdtests;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Runs one subprocess at a time. When closed, stops it together with all processes that it has started, and starts no
 * further ones. Thread-safe.
 */
final class Subprocesses implements AutoCloseable {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private Optional<Process> running = Optional.empty();
  private boolean closed;

  /**
   * Runs a command and passes each line of its output to {@code line}. Returns its exit code.
   *
   * @param environment added to the environment of this process
   * @throws CancellationException if this object is closed
   */
  int run(ProcessBuilder command, Map<String, String> environment, Consumer<String> line) {
    command.environment().putAll(environment);
    command.redirectErrorStream(true);
    Process process = start(command);
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      for (String text = output.readLine(); text != null; text = output.readLine()) {
        line.accept(text);
      }
      int code = Await.result(process::waitFor);
      failIfClosed();
      return code;
    } catch (IOException e) {
      failIfClosed();
      throw new HarnessException("can't read the output of " + command.command().get(0), e);
    }
  }

  private synchronized Process start(ProcessBuilder command) {
    failIfClosed();
    Process process = Programs.start(command.redirectInput(new File("/dev/null")));
    running = Optional.of(process);
    return process;
  }

  private synchronized void failIfClosed() {
    if (closed) {
      throw new CancellationException();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    running.ifPresent(Subprocesses::stop);
  }

  private static void stop(Process process) {
    // List the descendants first, because they can't be found once their parent has ended.
    List<ProcessHandle> all =
        Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
    all.forEach(ProcessHandle::destroy);
    if (!Await.holds(STOP_TIMEOUT, () -> all.stream().noneMatch(ProcessHandle::isAlive))) {
      all.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
