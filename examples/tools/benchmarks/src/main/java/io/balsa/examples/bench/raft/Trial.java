package io.balsa.examples.bench.raft;

import com.google.gson.Gson;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.raft.trial.Step;
import io.balsa.examples.bench.raft.trial.TrialMain;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The child JVM in which one library is measured. It is idle between two {@link Step}s. Not thread-safe. */
final class Trial implements AutoCloseable {

  /** Three servers, with up to three ports each. */
  private static final int PORTS = 9;

  private static final int WORDS_SHOWN = 2_000;
  private static final Duration IDLE_PATIENCE = Duration.ofMillis(400);

  /** The same JVM options for all libraries, so that the cost of garbage collection is comparable. */
  private static final List<String> JVM_OPTIONS =
      List.of(
          "-Xms1g",
          "-Xmx2g",
          "-XX:+UseParallelGC",
          // Some libraries are older than the module system and need access to JDK internals.
          "--add-opens=java.base/java.lang=ALL-UNNAMED",
          "--add-opens=java.base/java.nio=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "-Dlogback.configurationFile=io/balsa/kv/testkit/logback.xml");

  private final String name;
  private final Path errors;
  private final Process process;
  private final ExitHook lastResort;

  /** Starts a child JVM with a cluster of each system. The JVM prints its first row when the clusters have started. */
  Trial(List<Contender> systems, Path dist, Path root) {
    name = systems.get(0).option();
    errors = Trees.create(root).resolve(name + ".stderr");
    try {
      process =
          new ProcessBuilder(command(systems, dist, root)).redirectError(errors.toFile()).start();
    } catch (IOException e) {
      throw new HarnessException("can't run " + name + ": " + e.getMessage(), e);
    }
    lastResort = new ExitHook("end-trial", process::destroyForcibly);
    lastResort.register();
  }

  /** Asks the child JVM to run a step of the benchmark. If the JVM has failed, {@link #receive} reports that. */
  void send(Step step) {
    new PrintWriter(process.outputWriter(StandardCharsets.UTF_8), true)
        .println(new Gson().toJson(step));
  }

  /** Waits for the next row. If the JVM fails, the exception contains its last output. */
  Row receive() {
    try {
      BufferedReader out = process.inputReader(StandardCharsets.UTF_8);
      for (String line = out.readLine(); line != null; line = out.readLine()) {
        if (line.startsWith(TrialMain.ROW)) {
          return Row.parse(line);
        }
      }
      String words = Files.readString(errors);
      throw new HarnessException(
          name + " failed: " + words.substring(Math.max(0, words.length() - WORDS_SHOWN)));
    } catch (IOException e) {
      throw new HarnessException("can't read the output of " + name + ": " + e.getMessage(), e);
    }
  }

  /** Waits briefly for deferred work, such as compilations, which would slow down the next system. */
  void awaitIdle() {
    var _ = Usage.whenIdle(() -> Usage.of(List.of(process.pid())), IDLE_PATIENCE);
  }

  @Override
  public void close() {
    var _ = Await.result(process.destroyForcibly()::waitFor);
    lastResort.remove();
  }

  private static List<String> command(List<Contender> systems, Path dist, Path root) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    command.add("-cp");
    command.add(String.join(":", systems.get(0).classPath(dist)));
    command.add(TrialMain.class.getName());
    command.add(root.toString());
    List<Integer> ports = FreePorts.take(PORTS * systems.size());
    for (int i = 0; i < systems.size(); i++) {
      command.add(
          "--cluster="
              + systems.get(i).option()
              + "="
              + commas(ports.subList(i * PORTS, (i + 1) * PORTS)));
    }
    return command;
  }

  private static String commas(List<Integer> numbers) {
    return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}
