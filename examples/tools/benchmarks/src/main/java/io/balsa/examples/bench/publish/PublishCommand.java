package io.balsa.examples.bench.publish;

import io.balsa.examples.bench.measure.Machine;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code bench publish}: runs the benchmarks, and updates the tables and charts in the documentation. */
@Command(
    name = "publish",
    mixinStandardHelpOptions = true,
    description =
        "Compares the package with a Java runtime in kvstore/target/packages with etcd, and rewrites docs/reference/benchmarks.md and the README's chart after each part. A part that fails keeps its earlier results. Needs etcd, kube-apiserver, git, tar and taskset on the PATH, and 40 GB of free disk. The part sites needs root. The part library needs only git, and no package.")
public final class PublishCommand implements Callable<Integer> {
  @Spec private CommandSpec command = CommandSpec.create();

  @Option(
      names = "--only",
      paramLabel = "PART",
      split = ",",
      description = "The parts to measure: ${COMPLETION-CANDIDATES} (default: all).")
  private List<Part> parts = List.of(Part.values());

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description =
          "Rounds per case, at least 3 (default: 3, but 7 for failover and 9 for the library).")
  private @Nullable Integer rounds;

  @Option(names = "--render-only", description = "Use the existing results.")
  private boolean rendersOnly;

  @Override
  public Integer call() throws IOException {
    Path root = Trees.repository();
    if (rounds != null && rounds < Part.ROUNDS_MIN) {
      throw new HarnessException(
          "--rounds must be at least "
              + Part.ROUNDS_MIN
              + ", or one outlier could decide a figure");
    }
    if (rendersOnly) {
      if (command.commandLine().getParseResult().matchedOptions().size() > 1) {
        throw new HarnessException("--render-only measures nothing, so it takes no other option");
      }
      new Pages(root).write();
      return 0;
    }

    Path dir = Trees.temporary("balsa-publish-");
    try {
      if (parts.stream().anyMatch(Part::measuresStore)) {
        Programs.run(
            Programs.requireOnPath("tar"),
            List.of(
                "-xzf", archive(root).toString(), "--strip-components=1", "-C", dir.toString()));
      }
      measureParts(root, dir);
      return 0;
    } finally {
      Trees.delete(dir);
    }
  }

  private static Path archive(Path root) {
    Path packages = root.resolve("kvstore/target/packages");
    File[] found = packages.toFile().listFiles((dir, name) -> name.endsWith("-linux-x64.tar.gz"));
    if (found == null || found.length != 1) {
      throw new HarnessException(
          packages
              + " must contain one balsa-VERSION-linux-x64.tar.gz: run ./mvnw -Ppackages -pl kvstore/packaging -am package -DskipTests");
    }
    return found[0].toPath();
  }

  private void measureParts(Path root, Path dir) throws IOException {
    PrintWriter out = command.commandLine().getOut();
    Path server = dir.resolve("bin/balsa");
    List<String> failed = new ArrayList<>();
    for (Part part : parts) {
      String arguments = part.arguments(rounds);
      out.printf("%npart %d of %d: bench %s%n", parts.indexOf(part) + 1, parts.size(), arguments);
      long start = System.nanoTime();
      Path json = dir.resolve(part + ".jsonl");
      Row run = describeRun(root, server, part).with("arguments", arguments);

      Files.writeString(json, run.toJson() + "\n");
      boolean succeeded = bench(root, server, arguments, json);
      if (succeeded) {
        Files.writeString(part.results(root), Files.readString(json));
        new Pages(root).write();
      } else {
        failed.add(part.toString());
      }
      out.printf(
          "%s: %s after %.0f s%n",
          part, succeeded ? "published" : "failed", (System.nanoTime() - start) / 1e9);
    }
    if (!failed.isEmpty()) {
      throw new HarnessException("repeat the failed parts with --only " + String.join(",", failed));
    }
  }

  /** Runs a benchmark in its own JVM, with the package's default settings. Returns whether it succeeded. */
  private static boolean bench(Path root, Path server, String arguments, Path json)
      throws IOException {
    ProcessBuilder bench =
        new ProcessBuilder(root.resolve("examples/tools/run").toString(), "bench");
    bench.command().addAll(List.of(arguments.split(" ")));
    bench.command().add("--json=" + json);
    bench.environment().keySet().removeIf(name -> name.matches("BALSA_.*|ETCD_.*|JAVA_OPTS"));
    bench.environment().putAll(Map.of("BALSA_SERVER", server.toString(), "BALSA_BUILD", "never"));
    Process process = bench.inheritIO().start();
    ExitHook hook = new ExitHook("stop-benchmark", process::destroy);
    hook.register();
    int status = Await.result(process::waitFor);
    hook.remove();
    return status == 0;
  }

  private static Row describeRun(Path root, Path server, Part part) {
    // Check for uncommitted changes. Ignore the documentation, which earlier benchmarks of this run
    // have updated.
    boolean isClean = git(root, "status --porcelain -uno -- :!docs :!*.md").isEmpty();
    Row run =
        new Row()
            .with("commit", git(root, "describe --always") + (isClean ? "" : "-dirty"))
            .with("machine", Machine.describe());
    if (part.measuresStore()) {
      run.with("balsa", versions(server, "Balsa|Java"))
          .with("etcd", versions(Programs.requireOnPath("etcd"), "etcd"))
          .with("package", archive(root).getFileName().toString());
    }
    if (part == Part.READS) {
      Programs.onPath("kube-apiserver")
          .ifPresent(
              api -> run.with("kubernetes", Programs.run(api, List.of("--version")).strip()));
    }
    return run;
  }

  private static String git(Path root, String arguments) {
    return Programs.run(
            new ProcessBuilder(("git " + arguments).split(" ")).directory(root.toFile()), "")
        .strip();
  }

  private static String versions(Path server, String products) {
    return Programs.run(server, List.of("--version"))
        .lines()
        .filter(line -> line.matches("(" + products + ") Version: .*"))
        .map(line -> line.replace(" Version:", ""))
        .collect(Collectors.joining(" on "));
  }
}
