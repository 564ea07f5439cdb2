package io.balsa.examples.bench.raft;

import com.google.gson.Gson;
import io.balsa.examples.bench.raft.trial.Plan;
import io.balsa.examples.bench.raft.trial.TrialMain;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Measures one library in its own JVM. */
final class Trial {

  /** Three servers, with up to three ports each. */
  private static final int PORTS = 9;

  private static final int WORDS_SHOWN = 2_000;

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

  private final Contender contender;
  private final Path dist;
  private final Path root;

  Trial(Contender contender, Path dist, Path root) {
    this.contender = contender;
    this.dist = dist;
    this.root = root;
  }

  /** Runs the JVM and returns one row per case and round. If the JVM fails, the exception contains its last output. */
  List<Row> run(Report report, Plan plan) {
    Path dir = Trees.create(root.resolve(contender.option()));
    Path errors = dir.resolve("stderr");
    List<Row> rows = new ArrayList<>();
    try {
      Process process =
          new ProcessBuilder(command(dir, plan)).redirectError(errors.toFile()).start();
      ExitHook lastResort = new ExitHook("end-trial", process::destroyForcibly);
      lastResort.register();
      try {
        listen(process, report, rows);
      } finally {
        process.destroyForcibly();
        lastResort.remove();
      }
      if (Await.result(process::waitFor) != 0) {
        String words = Files.readString(errors);
        throw new HarnessException(
            contender.option()
                + " failed: "
                + words.substring(Math.max(0, words.length() - WORDS_SHOWN)));
      }
      return rows;
    } catch (IOException e) {
      throw new HarnessException("can't run " + contender.option() + ": " + e.getMessage(), e);
    } finally {
      Trees.delete(dir);
    }
  }

  /** Reads the JVM's output until it ends. */
  private void listen(Process process, Report report, List<Row> rows) throws IOException {
    try (var out =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line = out.readLine(); line != null; line = out.readLine()) {
        if (line.startsWith(TrialMain.ROW)) {
          Row row = Row.parse(line);
          rows.add(row);
          if (!row.text("firstError").isEmpty()) {
            report.say(contender.option() + " failed; first error: " + row.text("firstError"));
          }
        } else {
          report.progress(contender.option() + line.replaceFirst("^#", ":"));
        }
      }
    }
    int status = Await.result(process::waitFor);
    report.progress(contender.option() + " exited with " + status);
  }

  private List<String> command(Path dir, Plan plan) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    command.add("-cp");
    command.add(String.join(":", contender.classPath(dist)));
    command.add(TrialMain.class.getName());
    command.add(contender.option());
    command.add(dir.toString());
    command.add(commas(FreePorts.take(PORTS)));
    command.add(new Gson().toJson(plan));
    return command;
  }

  private static String commas(List<Integer> numbers) {
    return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}
