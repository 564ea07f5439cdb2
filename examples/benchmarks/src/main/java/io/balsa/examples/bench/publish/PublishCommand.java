package io.balsa.examples.bench.publish;

import io.balsa.examples.bench.measure.Machine;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code bench publish}: measures the figures of the documents, and rewrites them. */
@Command(
    name = "publish",
    mixinStandardHelpOptions = true,
    description =
        "Compares Balsa with etcd, and rewrites the figures of README.md and docs/reference/benchmarks.md. Needs etcd and git on the PATH.")
public final class PublishCommand implements Callable<Integer> {
  @Mixin private RoundOptions rounds = new RoundOptions();
  @Spec private CommandSpec command = CommandSpec.create();

  @Option(names = "--render-only", description = "Use the results of the last run.")
  private boolean rendersOnly;

  @Override
  public Integer call() throws IOException {
    Path root = Trees.repository();
    if (!rendersOnly && !measure(root)) {
      return 1;
    }
    for (Map.Entry<Path, String> file : new Pages(root).render().entrySet()) {
      Files.writeString(file.getKey(), file.getValue());
    }
    return 0;
  }

  /** Returns the arguments of each benchmark. New members are measured for as long as the others warm up. */
  private List<String> plan() {
    int count = rounds.count(false);
    long warmUp = Math.max(1, rounds.warmUp(false).toSeconds());
    String times =
        " --warm-up %s --rounds %s --seconds %s"
            .formatted(warmUp, count, rounds.measured(false).toMillis() / 1e3);
    return List.of(
        "fresh --rounds " + count + " --seconds " + warmUp,
        "kubernetes --only mix --nodes 1000" + times,
        "kv --only put,range,watch --clients 1,100,256" + times,
        "failover --faults kill,stop --tries " + 3 * count);
  }

  /** Replaces the results if all benchmarks succeed, and returns whether they did. */
  private boolean measure(Path root) throws IOException {
    Path json = Files.createTempFile("balsa-results-", ".jsonl");
    try {
      Files.writeString(json, describeRun(root).toJson() + "\n");
      for (String bench : plan()) {
        List<String> arguments = new ArrayList<>(List.of(bench.split(" ")));
        arguments.add("--json=" + json);
        if (command.root().commandLine().execute(arguments.toArray(String[]::new)) != 0) {
          return false;
        }
      }
      Files.writeString(root.resolve(Pages.RESULTS), Files.readString(json));
      return true;
    } finally {
      Files.delete(json);
    }
  }

  private Row describeRun(Path root) {
    List<String> describe = List.of("-C", root.toString(), "describe", "--always", "--dirty");
    return new Row()
        .with("commit", Programs.run(Programs.requireOnPath("git"), describe).strip())
        .with("machine", Machine.describe())
        .with("balsa", versions(Path.of(ServerProgram.balsa().command().get(0)), "Balsa|Java"))
        .with("etcd", versions(Programs.requireOnPath("etcd"), "etcd"))
        .with("warmUpSeconds", Math.max(1, rounds.warmUp(false).toSeconds()))
        .with("plan", String.join("\n", plan()));
  }

  private static String versions(Path server, String products) {
    return Programs.run(server, List.of("--version"))
        .lines()
        .filter(line -> line.matches("(" + products + ") Version: .*"))
        .map(line -> line.replace(" Version:", ""))
        .collect(Collectors.joining(" on "));
  }
}
