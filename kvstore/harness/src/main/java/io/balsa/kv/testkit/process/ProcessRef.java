package io.balsa.kv.testkit.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** A reference to a process. The start time distinguishes it from a later process with the same pid. Immutable. */
public record ProcessRef(long pid, Instant started) {

  /**
   * Tolerance for comparing start times, which each JVM computes with an error of about a second. Processes with the
   * same pid start much further apart.
   */
  private static final Duration START_TOLERANCE = Duration.ofSeconds(3);

  /** Creates a reference to a process that has just been started. */
  public static ProcessRef of(Process process) {
    return new ProcessRef(process.pid(), process.info().startInstant().orElse(Instant.now()));
  }

  /** Returns the process if it is still running. */
  public Optional<ProcessHandle> live() {
    return ProcessHandle.of(pid)
        .filter(ProcessHandle::isAlive)
        .filter(this::hasSameStart)
        .filter(handle -> !isZombie());
  }

  public boolean isAlive() {
    return live().isPresent();
  }

  /** Returns the CPU time that the process has used; zero if it has exited or the system doesn't report it. */
  public Duration cpuTime() {
    return live().flatMap(process -> process.info().totalCpuDuration()).orElse(Duration.ZERO);
  }

  /** Returns whether the process is stopped by SIGSTOP. */
  public boolean isPaused() {
    return isAlive() && state() == 'T';
  }

  /** Sends SIGKILL. */
  public void kill() {
    live().ifPresent(ProcessHandle::destroyForcibly);
  }

  /** Sends SIGTERM, and SIGCONT so that a paused process can handle it. */
  public void terminate() {
    live().ifPresent(ProcessHandle::destroy);
    resume();
  }

  public void pause() {
    signal("STOP");
  }

  public void resume() {
    signal("CONT");
  }

  /** Returns whether the process exited before the deadline. */
  public boolean awaitExit(Duration deadline) {
    return Await.holds(deadline, () -> !isAlive());
  }

  private boolean hasSameStart(ProcessHandle handle) {
    return handle
        .info()
        .startInstant()
        .filter(instant -> Duration.between(started, instant).abs().compareTo(START_TOLERANCE) < 0)
        .isPresent();
  }

  private void signal(String name) {
    if (!isAlive()) {
      return;
    }
    try {
      // Use the shell's builtin: some systems have no kill executable.
      var _ = Programs.run(Path.of("sh"), List.of("-c", "kill -" + name + " " + pid));
    } catch (HarnessException e) {
      if (isAlive()) { // It may have exited in the meantime.
        throw e;
      }
    }
  }

  /**
   * Returns whether the process is a zombie, which the JDK reports as alive. A process with remaining threads doesn't
   * count as a zombie, because its ports may still be bound.
   */
  private boolean isZombie() {
    String[] threads = Path.of("/proc", Long.toString(pid), "task").toFile().list();
    return state() == 'Z' && threads != null && threads.length == 1;
  }

  /** Returns the process state letter from Linux's /proc, or '?' on other systems. */
  private char state() {
    try {
      String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
      int afterName = stat.lastIndexOf(')') + 2;
      return afterName < stat.length() ? stat.charAt(afterName) : '?';
    } catch (IOException e) {
      return '?'; // Not Linux, or the process has just exited.
    }
  }
}
