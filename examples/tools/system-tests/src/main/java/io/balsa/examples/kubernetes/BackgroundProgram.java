package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.process.ProcessRef;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Startup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * A program in the background. Once it is supervised, it is started again whenever it exits, as by systemd. Thread-safe.
 */
final class BackgroundProgram {
  private static final Duration RESTART_DELAY = Duration.ofSeconds(1);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);
  private static final Duration STOP_DEADLINE = Duration.ofSeconds(20);

  private final String name;
  private final List<String> command;
  private final Path log;

  // The following fields are guarded by the monitor of this object.
  private Process process;
  private boolean stopping;
  private int restarts;

  private BackgroundProgram(String name, List<String> command, Path log) {
    this.name = name;
    this.command = command;
    this.log = log;
    this.process = Programs.start(log, command, Map.of());
  }

  /** Starts the program and returns before it is ready. */
  static BackgroundProgram start(String name, List<String> command, Path log) {
    // In its own session, the program doesn't receive the terminal's Ctrl-C. It must continue until
    // the programs that depend on it have stopped.
    List<String> detached = new ArrayList<>();
    Programs.onPath("setsid").ifPresent(setsid -> detached.add(setsid.toString()));
    detached.addAll(command);
    return new BackgroundProgram(name, List.copyOf(detached), log);
  }

  String name() {
    return name;
  }

  synchronized ProcessRef process() {
    return ProcessRef.of(process);
  }

  synchronized int restarts() {
    return restarts;
  }

  /** Waits until the program is ready. Fails if it exits. Prints the last line of its log every ten seconds. */
  void awaitReady(BooleanSupplier ready) {
    BooleanSupplier paced = () -> !process().awaitExit(CHECK_INTERVAL) && ready.getAsBoolean();
    Startup.await(List.of(new Startup(name, log, process(), paced)), Startup.PATIENCE);
  }

  /** From now on, starts the program again a second after it has exited. */
  synchronized void supervise() {
    var _ =
        process
            .onExit()
            .thenRunAsync(
                this::restart,
                CompletableFuture.delayedExecutor(RESTART_DELAY.toMillis(), TimeUnit.MILLISECONDS));
  }

  private synchronized void restart() {
    if (stopping) {
      return;
    }
    System.err.printf("%s exited with code %d; starting it again%n", name, process.exitValue());
    process = Programs.start(log, command, Map.of());
    restarts++;
    supervise();
  }

  /** Ends the supervision, so that the program can be stopped. */
  synchronized void release() {
    stopping = true;
  }

  /** Asks the program to stop (SIGTERM), even if it is paused. */
  void terminate() {
    release();
    process().terminate();
  }

  /** Waits until the terminated program has exited. Kills it if it takes too long. */
  void awaitExit() {
    ProcessRef last = process();
    if (!last.awaitExit(STOP_DEADLINE)) {
      last.kill();
      last.awaitExit(STOP_DEADLINE);
    }
  }
}
