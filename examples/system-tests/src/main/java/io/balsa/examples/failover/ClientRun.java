package io.balsa.examples.failover;

import io.balsa.kv.testkit.process.Programs;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/** A running client. Counts its successes and errors on a thread of its own, until it is stopped. Thread-safe. */
final class ClientRun {
  private static final int MESSAGE_LENGTH_MAX = 105;

  private final Process process;
  private final Thread reader;

  // All guarded by this.
  private final Map<String, Integer> errors = new TreeMap<>();
  private int successes;
  private long latestSuccess = System.nanoTime();
  private long longestPause;

  /** The results of a client. {@code errors} contains the number of occurrences of each message. */
  record Result(int successes, Duration longestPause, Map<String, Integer> errors) {}

  ClientRun(ClientProgram program, Path dir, String endpoints) {
    ProcessBuilder command = program.command(dir);
    command.command().add(endpoints);
    command.redirectError(dir.resolve(program + ".log").toFile());
    process = Programs.start(command);
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "stop-" + program));
    reader = new Thread(this::read, "read-" + program);
    reader.setDaemon(true);
    reader.start();
  }

  private void read() {
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        add(line);
      }
    } catch (IOException e) {
      return; // The process was stopped.
    }
  }

  private synchronized void add(String line) {
    if (line.equals("ok")) {
      long now = System.nanoTime();
      longestPause = Math.max(longestPause, now - latestSuccess);
      latestSuccess = now;
      successes++;
    } else if (line.startsWith("error ")) { // other lines are logs of the client library
      errors.merge(normalize(line), 1, Integer::sum);
    }
  }

  /** Removes addresses, ids and times, so that equal errors have equal texts. */
  static String normalize(String line) {
    String text =
        line.replaceFirst("^error ", "")
            .replaceAll("127\\.0\\.0\\.1:\\d+", "HOST")
            .replaceAll("\\d{4,}", "N");
    int end = text.length() - message(text).length() + MESSAGE_LENGTH_MAX;
    return text.length() <= end ? text : text.substring(0, end) + "…";
  }

  /** Returns an error without the operation that failed. */
  static String message(String error) {
    return error.substring(error.indexOf(": ") + 1);
  }

  synchronized boolean hasSuccess() {
    return successes > 0;
  }

  /** Stops the client and returns its results. */
  Result stop() throws InterruptedException {
    if (!process.isAlive()) {
      add("error client: exited with code " + process.exitValue());
    }
    process.destroyForcibly();
    reader.join();
    synchronized (this) {
      return new Result(successes, Duration.ofNanos(longestPause), Map.copyOf(errors));
    }
  }
}
